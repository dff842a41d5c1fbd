import BINFormats
import BINWire

// The functions of opensips-bin.h for tasks and records. They are public only so that the linker sees them.

@_cdecl("osbin_next") public func next(_ task: UnsafeMutableRawPointer?, _ timeout: Int32) -> Int32 {
    object(task, as: TaskHandle.self)?.next(timeout: timeout) ?? Failure.Code.invalid.rawValue
}

@_cdecl("osbin_fd") public func descriptor(_ task: UnsafeMutableRawPointer?) -> Int32 {
    object(task, as: TaskHandle.self)?.job.descriptor ?? -1
}

@_cdecl("osbin_message") public func message(_ task: UnsafeMutableRawPointer?) -> UnsafePointer<CChar> {
    // A message can quote a packet, and a zero byte would end it.
    object(task, as: TaskHandle.self).map { $0.lend(Array($0.message.printable.utf8)) }
        ?? ("the task is NULL" as StaticString).cText
}

@_cdecl("osbin_free") public func freeTask(_ task: UnsafeMutableRawPointer?) {
    release(task, as: TaskHandle.self)?.job.cancel()
}

@_cdecl("osbin_text") public func text(
    _ task: UnsafeMutableRawPointer?, _ record: Int32, _ path: UnsafePointer<CChar>?,
    _ length: UnsafeMutablePointer<Int>?
) -> UnsafePointer<CChar>? {
    length?.pointee = 0
    guard let task = object(task, as: TaskHandle.self),
        let value = task.current.value(at: copy(path) ?? [], of: Int(record)), value != .null
    else { return nil }
    return task.lend(value.bytes ?? Array(value.text.utf8), length: length)
}

@_cdecl("osbin_integer") public func integer(
    _ task: UnsafeMutableRawPointer?, _ record: Int32, _ path: UnsafePointer<CChar>?, _ fallback: Int64
) -> Int64 {
    switch object(task, as: TaskHandle.self)?.current.value(at: copy(path) ?? [], of: Int(record)) {
    case .bool(let flag): flag ? 1 : 0
    case .array(let list): Int64(list.count)
    case let value: value?.bits64 ?? fallback
    }
}

@_cdecl("osbin_lines") public func lines(_ task: UnsafeMutableRawPointer?, _ length: UnsafeMutablePointer<Int>?)
    -> UnsafePointer<CChar>?
{
    length?.pointee = 0
    return object(task, as: TaskHandle.self).map { $0.lend($0.current.batch.lines, length: length) }
}

/// Returns the handle of a task that is done at once.
func task(doing work: (inout [Batch]) throws -> Void) -> Handle { retain(TaskHandle(Job(doing: work))) }

/// Returns the handle of a task that runs in the background.
func task(starting work: @escaping @Sendable (Job) async throws -> Void) -> Handle {
    retain(TaskHandle(Job(starting: work)))
}
