package import BINAnalysis
package import BINWeb
import NIOHTTP1

extension Timeline.Subject {
    package init(_ request: HTTPRequest) throws(ConsoleProblem) {
        switch (request.value("aor"), request.value("callid")) {
        case (let aor?, nil): self = .user(aor)
        case (nil, let id?): self = .call(id)
        default: throw ConsoleProblem(.badRequest, "either aor or callid is needed")
        }
    }
}
