import Foundation
import KafkaProtocol
import Node
import Testing

@testable import Gateway

/// docs/reference/protocol.md has every API, with the versions that are served.
/// `MARTLET_RECORD=1` writes it anew, and keeps what is written by hand:
/// Kafka's versions, and what differs.
struct ProtocolDocumentTests {
    private static let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent().appendingPathComponent("docs/reference/protocol.md")
    private static let heads = "| API | key | served | Kafka | what differs |\n|---|---|---|---|---|\n"

    @Test func theDocumentSaysWhatIsServed() throws {
        let document = try String(contentsOf: Self.file, encoding: .utf8)
        let table = try #require(document.range(of: Self.heads))
        let byHand = Self.byHand(document[table.upperBound...])
        let rows = ApiKey.allCases.sorted().map { key in
            let served = Router.allAPIs.versions(of: key).map {
                $0.count == 1 ? "v\($0.lowerBound)" : "v\($0.lowerBound) to v\($0.upperBound)"
            }
            return "| \(key) | \(key.rawValue) | \(served ?? "") | \(byHand["\(key)"] ?? "? |  |")\n"
        }
        let whole = document[..<table.upperBound] + rows.joined()
        if ProcessInfo.processInfo.environment["MARTLET_RECORD"] == "1" {
            try whole.write(to: Self.file, atomically: true, encoding: .utf8)
        } else {
            #expect(document == whole, "docs/reference/protocol.md is old: write it anew with MARTLET_RECORD=1, and fill in what is new")
        }
    }

    @Test func everyVersionDifferenceIsExplained() throws {
        let document = try String(contentsOf: Self.file, encoding: .utf8)
        let table = try #require(document.range(of: Self.heads))
        for row in document[table.upperBound...].split(separator: "\n") {
            let cells = Self.cells(row)
            try #require(cells.count == 5)
            #expect(cells[3].hasPrefix("v") || cells[3] == "only with a plugin", "Kafka's versions of \(cells[0])")
            #expect(cells[2] == cells[3] || !cells[4].isEmpty, "\(cells[0]) is served otherwise than by Kafka, and nobody says why")
        }
    }

    /// The last two cells of each row, by its API.
    private static func byHand(_ rows: Substring) -> [String: String] {
        let kept = rows.split(separator: "\n").map(cells).filter { $0.count == 5 }
        return Dictionary(kept.map { ($0[0], "\($0[3]) | \($0[4]) |") }) { first, _ in first }
    }

    private static func cells(_ row: Substring) -> [String] {
        row.split(separator: "|", omittingEmptySubsequences: false).dropFirst().dropLast().map { $0.trimmingCharacters(in: .whitespaces) }
    }
}
