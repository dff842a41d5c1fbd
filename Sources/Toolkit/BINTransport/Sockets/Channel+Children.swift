import LibC
package import NIOCore

extension Channel {
    /// Keeps the socket from the programs that this process starts, which would hold its port open. SwiftNIO does not.
    /// Call this in the initializer of the channel.
    package func closeOnExec() throws {
        _ = try pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
            fcntl($0, F_SETFD, FD_CLOEXEC)
        }
    }
}
