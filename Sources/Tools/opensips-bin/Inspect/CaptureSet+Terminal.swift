import ArgumentParser
import BINCapture
import BINFormats

extension CaptureSet {
    /// The help for the argument that names the files.
    static var help: ArgumentHelp {
        ArgumentHelp(
            "The files of a capture, in any order, plain or compressed; '-' is standard input.", valueName: "capture")
    }

    /// Opens the files of a command line. Warnings go to standard error.
    init(_ paths: [String], for use: Use, showing progress: Progress) {
        self.init(paths, for: use, progress: progress.update) {
            progress.finish()
            Terminal.complain("warning: \($0)")
        }
    }
}
