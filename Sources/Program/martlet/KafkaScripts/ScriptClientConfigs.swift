import Authentication
import KafkaClient
import KafkaProtocol
import Quotas

/// The part of `kafka-configs` for users, client ids and addresses: quotas and SCRAM credentials.
struct ScriptClientConfigs {
    private static let defaultIterations: Int32 = 4096

    let entities: [ConfigsScript.Entity]
    let client: KafkaClient

    private var isUser: Bool { entities.map(\.kind) == [.user] }

    private func partType(_ entity: ConfigsScript.Entity) -> QuotaEntity.PartType {
        entity.kind == .user ? .user : entity.kind == .client ? .clientID : .address
    }

    private func part(_ entity: ConfigsScript.Entity) -> QuotaEntity.Part? { entity.name.map { QuotaEntity.Part($0.isEmpty ? nil : $0) } }

    func describe() async throws {
        for (subject, quotas) in try await client.quotas() where Set(subject.parts.map(\.type)) == Set(entities.map(partType)) {
            guard entities.allSatisfy({ part($0) == nil || part($0) == subject[partType($0)] }) else { continue }
            let names = subject.parts.reversed().map { type, part in
                let kind = type == .user ? "user-principal" : type.rawValue
                return part.name.map { "\(kind) '\($0.text)'" } ?? "the default \(kind)"
            }
            let values = quotas.map { "\($0.key)=\($0.value)" }.sorted()
            Console.line("Quota configs for \(names.joined(separator: ", ")) are \(values.joined(separator: ", "))")
        }
        guard isUser, entities[0].name != "" else { return }
        for user in try await client.users() where user.name == entities[0].name ?? user.name {
            let values = user.mechanisms.map { "\($0.mechanism.name)=iterations=\($0.iterations)" }
            Console.line("SCRAM credential configs for user-principal '\(user.name)' are \(values.joined(separator: ", "))")
        }
    }

    func alter(_ changes: [ConfigChange]) async throws {
        let credentials = try changes.compactMap { change in
            try ScramMechanism(name: change.key).map { ($0, try change.value.map(Self.credential)) }
        }
        if credentials.isEmpty { return try await alterQuotas(changes) }
        guard credentials.count == changes.count, isUser, let user = entities[0].name, !user.isEmpty else {
            throw ScriptError.usage("SCRAM credentials belong to one named user, and cannot be altered together with quotas")
        }
        for (mechanism, credential) in credentials {
            if let credential {
                try await client.setPassword(credential.password, of: user, [mechanism], iterations: credential.iterations)
            } else {
                try await client.deletePassword(of: user, mechanism)
            }
        }
    }

    private static func credential(_ text: String) throws -> (password: String, iterations: Int32) {
        guard let match = text.wholeMatch(of: #/(?:iterations=(?:-1|([0-9]{1,9})),)?password=(.+)/#) else {
            throw ScriptError.usage("A SCRAM credential is [password=SECRET] or [iterations=NUMBER,password=SECRET]")
        }
        return (String(match.2), match.1.flatMap { Int32($0) } ?? defaultIterations)
    }

    private func alterQuotas(_ changes: [ConfigChange]) async throws {
        var subject = QuotaEntity()
        for entity in entities { subject[partType(entity)] = part(entity) }
        var quotas: [String: Double?] = [:]
        for change in changes {
            let number = change.value.flatMap { Double($0) }
            guard number != nil || change.value == nil else { throw ScriptError.usage("The quota \(change.key) must be a number") }
            quotas.updateValue(number, forKey: change.key)
        }
        try await client.setQuotas(of: subject, quotas)
    }
}
