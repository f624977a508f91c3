import Authorization
import KafkaClient

/// Builds the data of the console's pages from the cluster's responses to one viewer. `web/types.d.ts` declares the same shapes for the
/// browser.
struct ConsolePages: Sendable {
    let client: KafkaClient
    let guest: WebConsole.Guest
    let query: ConsoleQuery

    func page(_ name: String) async throws -> any Encodable {
        switch name {
        case "cluster": try await cluster()
        case "activity": try await activity()
        case "node": try await node()
        case "topics": try await topics()
        case "topic": try await topic()
        case "records": try await records()
        case "groups": try await groups()
        case "group": try await group()
        case "redrive-preview": try await RedriveChange.preview(query, client)
        case "reset-preview": try await resetPreview()
        case "offset-history": try await offsetHistory()
        case "past-lag": try await pastLag()
        case "rewind-preview": try await rewindPreview()
        case "delete-records-preview": try await RecordDeletionChange.preview(query, client)
        case "delete-offsets-preview": try await OffsetDeletionChange.preview(query, client)
        case "transactions": try await transactions()
        case "mirrors": try await MirrorsPage(query, client)
        case "schemas": try await SchemaPages(self).list()
        case "subject": try await SchemaPages(self).subject()
        case "schema-draft": try await SchemaPages(self).draft()
        case "topic-subjects": try await SchemaPages(self).subjectsForProducing()
        case "access": try await AccessLists(pages: self).page()
        default: throw ConsoleProblem(.notFound, "the console has no page \(name)")
        }
    }

    /// Computes an optional part of a page. If that fails, the error is added to the page's notes.
    func part<Value>(_ what: String, _ notes: inout [String], _ body: () async throws -> Value) async -> Value? {
        do {
            return try await body()
        } catch {
            notes.append("\(what): \(error)")
            return nil
        }
    }

    /// The operations for which the page shows buttons.
    /// - Parameter ask: returns the viewer's authorized operations, as a bit field (KIP-430).
    func allowed(_ ask: () async throws -> Int32?) async rethrows -> [String] {
        guard guest.readOnly == nil, let bits = try await ask() else { return [] }
        return AccessOperation.allCases.filter { OperationSet(rawValue: bits).contains(OperationSet($0)) }.map(\.description)
    }
}
