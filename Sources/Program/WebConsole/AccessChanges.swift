import Authentication
import Authorization
import ClusterTools
import KafkaClient
import KafkaProtocol
import Quotas

/// An ACL, as the console lists it and as its requests name it.
struct ConsoleAcl: Codable, Sendable {
    var principal: String
    var allows: Bool
    var operation: String
    var type: String
    var name: String
    var isPrefix: Bool
    var host: String

    init(_ rule: AccessRule) {
        principal = rule.principal.text
        allows = rule.permission == .allow
        operation = "\(rule.operation)"
        host = rule.host.text
        type = "\(rule.resource.type)"
        name = rule.resource.name.text
        isPrefix = rule.resource.isPrefix
    }

    func rule() throws(ConsoleProblem) -> AccessRule {
        guard let known = AccessOperation(name: operation) else { throw ConsoleProblem(.badRequest, "\(operation) is not an operation") }
        guard let kind = ResourceType.allCases.first(where: { "\($0)" == type }) else {
            throw ConsoleProblem(.badRequest, "\(type) is not a type of resource")
        }
        return AccessRule(allows ? .allow : .deny, known, on: ResourcePattern(kind, name, isPrefix: isPrefix), to: principal, from: host)
    }
}

/// The entity of a quota, as the console lists it and as its requests name it.
struct ConsoleEntity: Codable, Sendable {
    struct Part: Codable {
        /// Kafka's name of the entity type.
        var type: String
        /// Nil for the default.
        var name: String?
    }

    var parts: [Part]

    init(_ entity: QuotaEntity) { parts = entity.parts.map { Part(type: $0.type.rawValue, name: $0.part.name?.text) } }

    func entity() throws(ConsoleProblem) -> QuotaEntity {
        var entity = QuotaEntity()
        for part in parts {
            guard let type = QuotaEntity.PartType(rawValue: part.type) else {
                throw ConsoleProblem(.badRequest, "\(part.type) is not a type of quota entity")
            }
            entity[type] = .init(part.name)
        }
        return entity
    }
}

/// The changes of users, ACLs and quotas.
enum AccessChanges {
    struct SetPassword: ConsoleChange {
        var user: String
        var password: String
        /// Whether the user must not exist yet. Creating a user must not replace the password of another with that name.
        var isNew: Bool

        func make(_ client: KafkaClient) async throws -> String {
            guard !password.isEmpty else { throw ConsoleProblem(.badRequest, "the password must not be empty") }
            guard let known = try await UserAdmin.user(user, client) else {
                guard isNew else { throw ConsoleProblem(.notFound, "there is no user \(user)") }
                try await client.setPassword(password, of: user, UserAdmin.mechanisms, iterations: UserAdmin.iterations)
                return "created user \(user)"
            }
            guard !isNew else { throw ConsoleProblem(.badRequest, "user \(user) already exists") }
            for (mechanism, iterations) in known.mechanisms {
                try await client.setPassword(password, of: user, [mechanism], iterations: iterations)
            }
            return "changed the password of user \(user)"
        }
    }

    struct DeleteUser: ConsoleChange {
        var user: String

        func make(_ client: KafkaClient) async throws -> String {
            guard try await UserAdmin.delete(user, client) else { throw ConsoleProblem(.notFound, "there is no user \(user)") }
            return "deleted user \(user)"
        }
    }

    /// Adds ACLs for one principal. As an operation, `producer` and `consumer` stand for all that such a client needs on the resource.
    struct AddAcls: ConsoleChange {
        var rules: [ConsoleAcl]

        func make(_ client: KafkaClient) async throws -> String {
            let added = try rules.flatMap(Self.expand)
            guard !added.isEmpty else { throw ConsoleProblem(.badRequest, "the request names no ACL") }
            try await client.addRules(added)
            return "added \(added.count == 1 ? "an ACL" : "\(added.count) ACLs"): \(added.map { "\($0)" }.joined(separator: "; "))"
        }

        private static func expand(_ given: ConsoleAcl) throws -> [AccessRule] {
            var named = given
            named.principal = AclAdmin.principal(given.principal)
            let producer = given.operation == "producer"
            let consumer = given.operation == "consumer"
            guard producer || consumer else { return [try named.rule()] }
            named.operation = AccessOperation.all.description
            let rule = try named.rule()
            return AclAdmin.usualOperations(on: rule.resource.type, producer: producer, consumer: consumer).map {
                AccessRule(rule.permission, $0, on: rule.resource, to: named.principal, from: named.host)
            }
        }
    }

    struct DeleteRule: ConsoleChange {
        var rule: ConsoleAcl

        func make(_ client: KafkaClient) async throws -> String {
            guard let removed = try await AclAdmin.remove([rule.rule()], client).first else {
                throw ConsoleProblem(.notFound, "there is no such ACL")
            }
            return "deleted an ACL: \(removed)"
        }
    }

    struct SetQuotas: ConsoleChange {
        var entity: ConsoleEntity
        /// By quota name. An empty text removes that quota.
        var values: [String: String]

        func make(_ client: KafkaClient) async throws -> String {
            guard !values.isEmpty else { throw ConsoleProblem(.badRequest, "no quota was changed: enter a value") }
            let entity = try entity.entity()
            var numbers: [String: Double?] = [:]
            var changes: [String] = []
            for (name, text) in values.sorted(by: { $0.key < $1.key }) {
                numbers.updateValue(text.isEmpty ? nil : try QuotaAdmin.value(text, of: name), forKey: name)
                changes.append(text.isEmpty ? "no \(name)" : "\(name)=\(text)")
            }
            try await client.setQuotas(of: entity, numbers)
            return "set the quotas of \(entity): \(changes.joined(separator: ", "))"
        }
    }

    struct DeleteQuotas: ConsoleChange {
        var entity: ConsoleEntity

        func make(_ client: KafkaClient) async throws -> String {
            let entity = try entity.entity()
            let removed = try await QuotaAdmin.remove([], of: entity, client)
            guard !removed.isEmpty else { throw ConsoleProblem(.notFound, "\(entity) has no quotas") }
            return "deleted the quotas of \(entity)"
        }
    }
}
