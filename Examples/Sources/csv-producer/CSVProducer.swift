import ArgumentParser
import Foundation
import OpenSIPSBIN
import SwiftCSV

/// Registers the contacts of a CSV file on all servers. The file has the columns user, contact and seconds.
@main struct CSVProducer: AsyncParsableCommand {
    @Argument var servers: String
    @Argument var id: Int32
    @Argument var address: String
    @Argument var file: String

    func run() async throws {
        guard let data = FileManager.default.contents(atPath: file) else { throw Wrong("cannot read \(file)") }
        let encoding: String.Encoding = data.first ?? 0 >= 0xFE ? .utf16 : .utf8
        guard let text = String(data: data, encoding: encoding) else { throw Wrong("save \(file) as UTF-8") }
        let table = try EnumeratedCSV(string: text, loadColumns: false)
        let rows = ([table.header] + table.rows).map { $0.map { $0.trimmingCharacters(in: .whitespaces) } }
        let columns = ["user", "contact", "seconds"].compactMap(rows[0].map { $0.lowercased() }.firstIndex(of:))
        guard columns.count == 3 else { throw Wrong("row 1 must name the columns user, contact and seconds") }
        try await Cluster.join(servers, as: id, listeningOn: address) { cluster in
            var (contacts, refused): ([Contact], [String]) = ([], [])
            for (number, row) in zip(1..., rows).dropFirst() where !row.joined().isEmpty {
                let cells = columns.map { $0 < row.count ? row[$0] : "" }
                do {
                    guard let seconds = Int(cells[2]) else { throw Wrong("the seconds are not a whole number") }
                    let contact = Contact(aor: cells[0], uri: cells[1], expiresIn: .seconds(seconds))
                    try await cluster.check(contact)
                    contacts.append(contact)
                } catch  where (error as? ClusterError)?.kind != .stale { refused.append("row \(number): \(error)") }
            }
            try await cluster.publish(contacts)
            print((refused + ["published \(contacts.count), refused \(refused.count)"]).joined(separator: "\n"))
            if !refused.isEmpty { throw ExitCode(3) }
        }
    }

    private typealias Wrong = ValidationError
}
