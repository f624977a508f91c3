import Authorization
import ClusterMetadata
import Foundation
import KafkaProtocol

/// The built-in authorizers of all Kafka releases. They all evaluate the same ACLs. Any other class is Java code, which cannot run here.
enum AuthorizerClasses {
    static let standard = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    static let all = [standard, "kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer"]
}

extension Authorizer.Settings {
    /// - Parameter settings: the configured settings, by name.
    /// - Returns: nil if authorization is disabled.
    /// - Throws: if the cluster would be less protected than its operator believes.
    static func read(_ settings: [String: Setting], warnings: inout [String]) throws(ConfigurationError) -> Authorizer.Settings? {
        guard let authorizer = settings[BrokerConfigs.authorizerClassName.name], !authorizer.value.isEmpty else {
            guard let idle = settings[BrokerConfigs.authorizerTrial.name] else { return nil }
            warnings.append("\(idle.key) has no effect without authorizer.class.name: all operations are allowed to everyone")
            return nil
        }
        guard AuthorizerClasses.all.contains(authorizer.value) else {
            throw ConfigurationError(
                authorizer, "\(authorizer.value) is not supported: set \(AuthorizerClasses.standard), which enforces Kafka's ACLs")
        }
        func value<Value>(_ key: BrokerKey<Value>) -> Value { key.value(of: settings[key.name]?.value) }
        var read = Authorizer.Settings()
        read.sharesUnruled = value(BrokerConfigs.allowEveryoneIfNoACLFound)
        read.isTrial = value(BrokerConfigs.authorizerTrial)
        if let users = settings[BrokerConfigs.superUsers.name] { read.superUsers = try principals(users) }
        for principal in Self.principals(in: value(BrokerConfigs.superUsers)) where !principal.utf8.starts(with: "User:".utf8) {
            warnings.append("\(principal) in super.users matches no client: write User:NAME, with exactly this capitalization")
        }
        if read.superUsers.isEmpty {
            warnings.append("super.users is empty: only users that an existing ACL authorizes can change ACLs")
        }
        return read
    }

    /// - Parameter text: a value of `super.users`.
    package static func principals(in text: String) -> [String] {
        // Split bytes, because `String` treats the Greek question mark as a semicolon.
        let parts = text.utf8.split(separator: UInt8(ascii: ";")).map { String(decoding: $0, as: UTF8.self) }
        return parts.map { $0.trimmingCharacters(in: CharacterSet(charactersIn: "\0"..." ")) }.filter { !$0.isEmpty }
    }

    private static func principals(_ setting: Setting) throws(ConfigurationError) -> Set<Name> {
        var principals: Set<Name> = []
        for principal in Self.principals(in: setting.value) {
            guard principal.contains(":"), !principal.dropFirst().contains(",User:") else {
                throw ConfigurationError(setting, "\(principal) is not a principal: expected User:NAME, separated by semicolons")
            }
            principals.insert(Name(principal))
        }
        return principals
    }
}
