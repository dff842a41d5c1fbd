#if os(Linux)
    import LibC
    import NIOCore

    /// Reads datagrams directly from a socket of SwiftNIO, many with one system call.
    ///
    /// SwiftNIO can do this too, but then needs as much time for each datagram as the system call itself.
    final class DatagramReader {
        /// An `mmsghdr`, which Swift does not import.
        private struct Message {
            var header = msghdr()
            var length: CUnsignedInt = 0
        }

        private typealias ReceiveMany =
            @convention(c) (
                CInt, UnsafeMutableRawPointer, CUnsignedInt, CInt, UnsafeMutableRawPointer?
            ) -> CInt

        /// The function `recvmmsg`, which Swift does not import either.
        private static let receiveMany = dlsym(nil, "recvmmsg").map { unsafeBitCast($0, to: ReceiveMany.self) }

        static let datagramsPerCall = 64
        /// A little more than the maximum size, so that the beginnings of all datagrams fit into the processor's cache.
        private static let stride = 65536 + 320

        private let socket: CInt
        private let receive: ReceiveMany
        private let memory = UnsafeMutableRawPointer.allocate(byteCount: datagramsPerCall * stride, alignment: 64)
        private let parts = UnsafeMutablePointer<iovec>.allocate(capacity: datagramsPerCall)
        /// The senders of the datagrams. The last element is the sender that ``sender`` was made from.
        private let addresses = UnsafeMutablePointer<sockaddr_storage>.allocate(capacity: datagramsPerCall + 1)
        private let messages = UnsafeMutablePointer<Message>.allocate(capacity: datagramsPerCall)
        private var sender: SocketAddress?

        /// - Parameter socket: must stay open while this reader is used.
        init?(_ socket: CInt) {
            guard let receive = DatagramReader.receiveMany else { return nil }
            self.socket = socket
            self.receive = receive
            addresses.initialize(repeating: sockaddr_storage(), count: DatagramReader.datagramsPerCall + 1)
            for index in 0..<DatagramReader.datagramsPerCall {
                (parts + index).initialize(
                    to: iovec(iov_base: memory + index * DatagramReader.stride, iov_len: 65536))
                var message = Message()
                message.header.msg_name = UnsafeMutableRawPointer(addresses + index)
                message.header.msg_namelen = socklen_t(MemoryLayout<sockaddr_storage>.size)
                message.header.msg_iov = parts + index
                message.header.msg_iovlen = 1
                (messages + index).initialize(to: message)
            }
        }

        deinit {
            memory.deallocate()
            parts.deallocate()
            addresses.deallocate()
            messages.deallocate()
        }

        /// Passes the datagrams that have arrived to `body`. Does not wait. Returns their number.
        /// - Parameter limit: the maximum number, up to ``datagramsPerCall``.
        func read(_ limit: Int, _ body: (RawSpan, SocketAddress) -> Void) -> Int {
            let count = receive(socket, messages, CUnsignedInt(limit), CInt(MSG_DONTWAIT), nil)
            guard count > 0 else { return 0 }
            for index in 0..<Int(count) {
                let datagram = UnsafeRawBufferPointer(
                    start: memory + index * DatagramReader.stride, count: Int(messages[index].length))
                body(datagram.bytes, address(index))
                // The system has replaced the size of the memory by that of the address.
                messages[index].header.msg_namelen = socklen_t(MemoryLayout<sockaddr_storage>.size)
            }
            return Int(count)
        }

        /// Converts the sender's address, unless it is that of the last datagram.
        private func address(_ index: Int) -> SocketAddress {
            let size = Int(messages[index].header.msg_namelen)
            let known = addresses + DatagramReader.datagramsPerCall
            if let sender, memcmp(known, addresses + index, size) == 0 { return sender }
            let raw = UnsafeRawPointer(addresses + index)
            let address =
                size == MemoryLayout<sockaddr_in>.size
                ? SocketAddress(raw.load(as: sockaddr_in.self)) : SocketAddress(raw.load(as: sockaddr_in6.self))
            known.update(from: addresses + index, count: 1)
            sender = address
            return address
        }
    }
#endif
