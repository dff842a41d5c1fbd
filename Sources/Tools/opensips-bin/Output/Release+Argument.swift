import ArgumentParser
import BINFormats
import BINMessages

extension Release {
    /// Parses the value of an option or argument. Use it as `@Option(transform: Release.init(argument:))`.
    init(argument text: String) throws {
        guard let release = Release(text) else {
            throw ValidationError("it is not an OpenSIPS release from 2.1 on, such as 3.4.18 or 3.4")
        }
        let series = "\(release.major).\(release.minor)"
        let newest = Release(series) ?? .newest
        guard release.isPossible else {
            throw ValidationError("it does not exist: the last release of \(series) is \(newest)")
        }
        if !release.isKnown { Terminal.complain("release \(release) is treated like \(newest), the latest known one") }
        self = release
    }
}
