import BINFormats
import BINMessages

/// Generates `Spec/layouts.json`, which contains every layout of every message.
enum LayoutExport {
    static func text() throws -> String {
        let json = SchemaJSON.file(Catalogue.declared.candidates.map(MessageSchema.init), releases: Release.known)
        let file = try JSONParser.parse(Array(json.utf8))
        let members = ["releases", "messages"].map { (name: $0, value: file[$0] ?? .null) }
        return JSONValue.object([("$schema", "layouts.schema.json")] + members).readable()
    }

    /// Returns the releases as ranges, each a pair of the first and the last release.
    static func ranges(_ releases: ReleaseSet) -> [JSONValue] {
        releases.ranges.map { ["\(Release.known[$0.lowerBound])", "\(Release.known[$0.upperBound])"] }
    }
}
