package import BINCapture

extension OutputBuffer {
    /// Appends a time as seconds since 1970, with six decimals, or nine if needed.
    package func append(seconds time: CaptureTime) {
        let nanoseconds = time.nanosecondsSinceEpoch
        if nanoseconds < 0 { append(UInt8(ascii: "-")) }
        let (seconds, fraction) = nanoseconds.magnitude.quotientAndRemainder(dividingBy: 1_000_000_000)
        append(seconds)
        append(UInt8(ascii: "."))
        if fraction % 1000 == 0 {
            append(fraction / 1000, digits: 6)
        } else {
            append(fraction, digits: 9)
        }
    }
}

extension JSONValue {
    /// Returns a time as a JSON number: seconds since 1970, without rounding.
    package static func seconds(_ time: CaptureTime) -> JSONValue {
        let output = OutputBuffer(descriptor: -1, flushThreshold: 64)
        output.append(seconds: time)
        return .number(output.string)
    }
}
