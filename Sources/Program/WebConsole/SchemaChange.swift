import ClusterTools
import KafkaClient
import RecordFormats

/// Registers a version in the built-in registry, as the viewer. An outside registry is never changed, because all viewers share its login.
struct SchemaChange: ConsoleAction {
    struct Preview: Encodable {
        var verdict: SchemaProposal.Verdict
        /// The subject's latest version; nil for a new subject.
        var latest: Int?
        /// The version that already has this schema.
        var existing: Int?
    }

    var subject: String
    var type: String
    var schema: String
    /// Each as `NAME=SUBJECT:VERSION`.
    var references: [String]?
    /// That of the preview.
    var latest: Int?

    func preview(_ client: KafkaClient, as guest: WebConsole.Guest) async throws -> Preview {
        let registry = try guest.builtInRegistry(client)
        let proposal = try proposal()
        let (verdict, latest) = try await proposal.check(in: registry)
        return Preview(verdict: verdict, latest: latest, existing: try await proposal.lookUp(in: registry))
    }

    func make(_ client: KafkaClient, as guest: WebConsole.Guest) async throws -> String {
        let registry = try guest.builtInRegistry(client)
        let proposal = try proposal()
        guard try await registry.versions(of: subject).last == latest else {
            throw ConsoleProblem(.badRequest, "the latest version of \(subject) has changed since the preview: preview again")
        }
        let (version, id) = try await proposal.register(in: registry)
        return "registered version \(version) of subject \(subject) with id \(id)"
    }

    private func proposal() throws -> SchemaProposal {
        guard !subject.isEmpty else { throw ConsoleProblem(.badRequest, "the subject is empty") }
        guard let type = SchemaType(rawValue: type) else {
            throw ConsoleProblem(.badRequest, "type: expected one of \(SchemaType.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        do {
            return SchemaProposal(subject: subject, type: type, text: schema, references: try (references ?? []).map { try .init($0) })
        } catch {
            throw ConsoleProblem(.badRequest, "the reference \(error)")
        }
    }
}

extension WebConsole.Guest {
    /// The built-in registry, with the ACLs of the client's user.
    func builtInRegistry(_ client: KafkaClient) throws -> RegistryClient {
        guard hasBuiltInRegistry else { throw ConsoleProblem(.notFound, "the built-in schema registry is off") }
        return RegistryClient(builtInto: client, patience: .seconds(10))
    }
}
