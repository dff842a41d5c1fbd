import NIOHTTP1

extension HTTPResponse {
    package static func metrics(_ registry: PrometheusRegistry) -> HTTPResponse {
        HTTPResponse(
            status: .ok, type: "text/plain; version=0.0.4; charset=utf-8", body: .bytes(Array(registry.text.utf8)))
    }
}
