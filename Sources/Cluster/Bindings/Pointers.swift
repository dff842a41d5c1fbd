import LibC
import OpenSIPSBIN

// Conversions for C callers: objects behind opaque pointers, and texts in the memory of the caller.

typealias Handle = UnsafeMutableRawPointer
typealias CText = UnsafePointer<CChar>

/// Returns a handle that keeps an object alive until ``release(_:as:)``.
func retain(_ object: AnyObject) -> Handle { Unmanaged.passRetained(object).toOpaque() }

func object<Object: AnyObject>(_ handle: Handle?, as _: Object.Type) -> Object? {
    handle.map { Unmanaged<Object>.fromOpaque($0).takeUnretainedValue() }
}

func release<Object: AnyObject>(_ handle: Handle?, as _: Object.Type) -> Object? {
    handle.map { Unmanaged<Object>.fromOpaque($0).takeRetainedValue() }
}

func copy(_ text: CText?) -> [UInt8]? { text.map { Array(UnsafeRawBufferPointer(start: $0, count: strlen($0))) } }

func string(_ text: CText?) -> String? { copy(text).map(String.init(binBytes:)) }

func copy(_ bytes: UnsafeRawPointer?, _ length: Int) throws(Failure) -> [UInt8] {
    guard length >= 0, bytes != nil || length == 0 else { throw Failure(.invalid, "the bytes are NULL") }
    return Array(UnsafeRawBufferPointer(start: bytes, count: length))
}

/// Copies a list of C strings. Returns nil if the list is empty or contains NULL.
func strings(_ texts: UnsafePointer<CText?>?, _ count: Int) -> [String]? {
    guard let texts, count > 0 else { return nil }
    let strings = UnsafeBufferPointer(start: texts, count: count).compactMap { $0.map(String.init(cString:)) }
    return strings.count == count ? strings : nil
}

func required<Value>(_ value: Value?, _ name: String) throws(Failure) -> Value {
    guard let value else { throw Failure(.invalid, "\(name) is missing") }
    return value
}

/// The object behind an `osbin_task`. It owns the texts that the caller has got for the present batch.
final class TaskHandle {
    let job: Job
    private(set) var message = ""
    var current = OpenBatch()
    private var lent: [UnsafeMutablePointer<UInt8>] = []

    init(_ job: Job) { self.job = job }

    deinit { takeBack() }

    func next(timeout: Int32) -> Int32 {
        takeBack()
        (current, message) = (OpenBatch(), "")
        do {
            guard let batch = try job.next(timeout: timeout) else { return 0 }
            current = OpenBatch(batch)
            return Int32(clamping: batch.count)
        } catch {
            if error.code != .again { (current, message) = (OpenBatch(Batch([error.record])), error.message) }
            return error.code.rawValue
        }
    }

    /// Returns a copy of bytes with a zero at the end, which lives until the next batch.
    func lend(_ bytes: [UInt8], length: UnsafeMutablePointer<Int>? = nil) -> CText {
        let memory = UnsafeMutablePointer<UInt8>.allocate(capacity: bytes.count + 1)
        memory.initialize(from: bytes, count: bytes.count)
        memory[bytes.count] = 0
        lent.append(memory)
        length?.pointee = bytes.count
        return UnsafeRawPointer(memory).assumingMemoryBound(to: CChar.self)
    }

    private func takeBack() {
        for memory in lent { memory.deallocate() }
        lent = []
    }
}

extension StaticString {
    var cText: CText { UnsafeRawPointer(utf8Start).assumingMemoryBound(to: CChar.self) }
}
