import Authorization
import KafkaClient

/// Makes the data of the console's pages from what the cluster tells one viewer. `web/types.d.ts` has the same shapes for the browser.
struct ConsolePages: Sendable {
    let client: KafkaClient
    let guest: WebConsole.Guest
    let query: ConsoleQuery

    func page(_ name: String) async throws -> any Encodable {
        switch name {
        case "cluster": try await cluster()
        case "node": try await node()
        case "topics": try await topics()
        case "topic": try await topic()
        case "records": try await records()
        case "groups": try await groups()
        case "group": try await group()
        case "reset-preview": try await resetPreview()
        case "transactions": try await transactions()
        case "access": try await access()
        default: throw ConsoleProblem(.notFound, "the console has no page \(name)")
        }
    }

    /// A part that a page can do without. If it fails, the page says why among its notes.
    func part<Value>(_ what: String, _ notes: inout [String], _ body: () async throws -> Value) async -> Value? {
        do {
            return try await body()
        } catch {
            notes.append("\(what): \(error)")
            return nil
        }
    }

    /// The operations that buttons are shown for.
    /// - Parameter ask: what the cluster allows the viewer, as bits (KIP-430).
    func allowed(_ ask: () async throws -> Int32?) async rethrows -> [String] {
        guard guest.readOnly == nil, let bits = try await ask() else { return [] }
        return AccessOperation.allCases.filter { OperationSet(rawValue: bits).contains(OperationSet($0)) }.map(\.description)
    }
}
