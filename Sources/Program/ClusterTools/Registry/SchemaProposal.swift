package import RecordFormats

/// A schema that is meant to become the next version of a subject.
package struct SchemaProposal: Sendable {
    /// Another subject's schema that this one uses.
    package struct Reference: Sendable {
        fileprivate let json: JSONValue

        /// - Parameter text: `NAME=SUBJECT` for the latest version, or `NAME=SUBJECT:VERSION`.
        package init(_ text: String) throws {
            let parts = text.split(separator: "=", maxSplits: 1)
            guard parts.count == 2 else { throw FormatError("\(text): expected NAME=SUBJECT or NAME=SUBJECT:VERSION") }
            var subject = parts[1]
            var version = -1
            if let colon = subject.lastIndex(of: ":"), let number = Int(subject[colon...].dropFirst()) {
                subject = subject[..<colon]
                version = number
            }
            json = JSONValue(members: [
                "name": .string(String(parts[0])), "subject": .string(String(subject)), "version": .literal(String(version)),
            ])
        }
    }

    package struct Verdict: Encodable, Sendable {
        package var subject: String
        package var compatible: Bool
        /// The level that applies to the subject.
        package var compatibility: String?
        package var messages: [String]
    }

    private let subject: String
    private let body: JSONValue
    private let normalize: Bool
    private var path: String { RegistryClient.path("subjects", subject) }

    package init(subject: String, type: SchemaType, text: String, references: [Reference], normalize: Bool = false) {
        self.subject = subject
        self.normalize = normalize
        body = JSONValue(members: [
            "schemaType": .string(type.rawValue), "schema": .string(text), "references": .array(references.map(\.json)),
        ])
    }

    /// The live version that has this schema; nil if there is none.
    package func lookUp(in registry: RegistryClient) async throws -> Int? {
        do {
            return try await registry.send("POST", "\(path)?normalize=\(normalize)", body)["version"]?.integer
        } catch let error as RegistryClient.Rejection where error.status == 404 {
            return nil
        }
    }

    /// - Parameter against: the only version to compare with; nil for those that the subject's level names.
    /// - Returns: the verdict, and the subject's latest version, which is nil for a new subject.
    /// - Throws: also if the schema is invalid.
    package func check(against: Int? = nil, in registry: RegistryClient) async throws -> (verdict: Verdict, latest: Int?) {
        let latest = try await registry.versions(of: subject).last
        let version = against.map { "/\($0)" } ?? (latest == nil ? "/latest" : "")
        let target = "/compatibility\(path)/versions\(version)?normalize=\(normalize)"
        let response = try await registry.send("POST", "\(target)&verbose=true", body)
        guard let isCompatible = response["is_compatible"]?.boolean else { throw FormatError("the registry did not return a verdict") }
        // A verbose check calls an invalid schema incompatible. A plain one fails.
        if !isCompatible { try await registry.send("POST", target, body) }
        let verdict = Verdict(
            subject: subject, compatible: isCompatible, compatibility: try await registry.compatibility(of: subject),
            messages: response["messages"]?.items?.compactMap(\.string) ?? [])
        return (verdict, latest)
    }

    /// - Throws: a ``RegistryClient/Rejection`` with status 409 if the schema is incompatible.
    package func register(in registry: RegistryClient) async throws -> (version: Int, id: Int) {
        let response = try await registry.send("POST", "\(path)/versions?normalize=\(normalize)", body)
        // Older registries return only the id.
        var number = response["version"]?.integer
        if number == nil { number = try await lookUp(in: registry) }
        guard let number, let id = response["id"]?.integer else { throw FormatError("the registry did not return the id and the version") }
        return (number, id)
    }
}
