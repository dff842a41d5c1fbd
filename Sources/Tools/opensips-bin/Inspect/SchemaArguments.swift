import ArgumentParser
import BINFormats
import BINMessages
import LibC

struct SchemaArguments: ParsableArguments {
    /// A file with its content. It is read only once, because it may be a pipe.
    private struct File {
        let path: String
        let content: Result<[UInt8], SystemError>

        init(_ path: String) {
            self.path = path
            content = Result { () throws(SystemError) in
                try WholeFile(path).contents(upTo: SchemaLimits.megabytes << 20 + 1)
            }
        }
    }

    @Option(
        name: .customLong("schema"),
        help: ArgumentHelp("A JSON file that describes your own messages; may be repeated.", valueName: "file"),
        transform: { File($0) })
    private var files: [File] = []

    var isEmpty: Bool { files.isEmpty }

    /// The built-in messages, and those of the schemas.
    var catalogue: Catalogue {
        get throws {
            try files.reduce(.declared) { catalogue, file in
                switch file.content {
                case .success(let bytes): try SchemaFile.read(bytes, named: file.path, into: catalogue)
                case .failure(let error): throw CommandFailure("cannot read the schema \(file.path): \(error)")
                }
            }
        }
    }
}
