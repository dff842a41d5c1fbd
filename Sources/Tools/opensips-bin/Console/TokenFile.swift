import FoundationEssentials
import LibC

/// Returns the first line of a file, without the spaces around it, which HTTP removes from headers.
func token(in path: String) throws -> String {
    let bytes: [UInt8]
    do {
        bytes = try WholeFile(path).contents(upTo: 4096)
    } catch {
        throw CommandFailure("cannot read the token in \(path): \(error)")
    }
    return try token(in: bytes, of: path)
}

/// Returns the token that a service is to accept.
func ownToken(in path: String) throws -> String {
    try validating { try WholeFile(path).requirePrivate("the token") }
    return try token(in: path)
}

/// Returns the token in the content of a file.
func token(in bytes: [UInt8], of path: String) throws -> String {
    guard let text = String(bytes: bytes, encoding: .utf8) else {
        throw CommandFailure("the token in \(path) is not UTF-8")
    }
    var line = text.drop(while: \.isWhitespace).prefix { !$0.isNewline && $0 != "\0" }
    while line.last?.isWhitespace == true { line.removeLast() }
    guard line.utf8.count >= 16 else { throw CommandFailure("the token in \(path) has fewer than 16 characters") }
    return String(line)
}
