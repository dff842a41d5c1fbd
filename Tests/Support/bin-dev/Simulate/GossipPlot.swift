import BINSimulation
import Foundation

/// A plot of delays and traffic of the gossip against the number of nodes, with one line per loss rate.
struct GossipPlot {
    let rows: [GossipScale.Result]

    private static let width = 340.0
    private static let height = 220.0
    private static let colours = ["#1b6ca8", "#c8553d", "#4f772d", "#6a4c93"]

    var svg: String {
        """
        <svg xmlns="http://www.w3.org/2000/svg" width="820" height="300" font-family="sans-serif" font-size="11">
        <rect width="820" height="300" fill="white"/>
        \(panel("ms until all nodes have a change, median", left: 50, value: { $0.spread?.median ?? 0 }))
        \(panel("bytes per node and second", left: 460, value: { $0.bytesPerNodeSecond }))
        </svg>

        """
    }

    private func panel(_ title: String, left: Double, value: (GossipScale.Result) -> Double) -> String {
        let losses = rows.map(\.loss).reduce(into: [Double]()) { if !$0.contains($1) { $0.append($1) } }
        let top = 1.1 * max(1, rows.map(value).max() ?? 1)
        let sizes = rows.map(\.nodes).reduce(into: [Int]()) { if !$0.contains($1) { $0.append($1) } }
        let (low, high) = (log10(Double(sizes.min() ?? 1)), log10(Double(sizes.max() ?? 10)))
        func x(_ nodes: Int) -> Double { left + Self.width * (log10(Double(nodes)) - low) / max(0.1, high - low) }
        func y(_ value: Double) -> Double { 40 + Self.height * (1 - value / top) }
        var parts = ["<text x=\"\(left)\" y=\"24\" font-weight=\"bold\">\(title)</text>"]
        parts.append("<path d=\"M\(left) 40V\(40 + Self.height)H\(left + Self.width)\" fill=\"none\" stroke=\"#888\"/>")
        for nodes in sizes {
            parts.append(
                "<text x=\"\(point(x(nodes)))\" y=\"\(58 + Self.height)\" text-anchor=\"middle\">\(nodes)</text>")
        }
        for part in 0...4 {
            let tick = top / 1.1 * Double(part) / 4
            parts.append(
                "<text x=\"\(left - 6)\" y=\"\(point(y(tick) + 4))\" text-anchor=\"end\">\(Int(tick.rounded()))</text>")
        }
        for (index, loss) in losses.enumerated() {
            let colour = Self.colours[index % Self.colours.count]
            let points = rows.filter { $0.loss == loss }.map { "\(point(x($0.nodes))),\(point(y(value($0))))" }
            parts.append(
                "<polyline points=\"\(points.joined(separator: " "))\" fill=\"none\" stroke=\"\(colour)\" stroke-width=\"2\"/>"
            )
            parts.append(
                "<text x=\"\(left + 12 + Double(index) * 90)\" y=\"\(80 + Self.height - 4)\" fill=\"\(colour)\">"
                    + "loss \(rounded(loss * 100)) %</text>")
        }
        return parts.joined(separator: "\n")
    }

    private func point(_ value: Double) -> String { "\((value * 10).rounded() / 10)" }
}
