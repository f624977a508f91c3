import ArgumentParser
import Authentication
import KafkaClient
import NodeConfig

/// The cluster that a command connects to, with the settings for it.
struct ClusterTarget: Sendable {
    private static let advice = "set MARTLET_PASSWORD, or give --password-file"

    var addresses: [BrokerAddress]
    var properties: ClientProperties

    private var mechanism: LoginMechanism { properties[.mechanism].flatMap(LoginMechanism.init(name:)) ?? ClusterChoice.mechanism }

    /// Nil without SASL. Reads the password, or prompts for it.
    func login(_ environment: [String: String]) throws -> ClientLogin? {
        guard properties.usesSASL else { return nil }
        return ClientLogin(user: properties[.user] ?? "the token's user", password: try password(environment), mechanism: mechanism)
    }

    /// For a command that reads records from standard input. The first record would otherwise be sent as the password.
    func requirePasswordFromElsewhere(_ environment: [String: String] = Variables.ofProcess) throws {
        let source = properties[.password] ?? properties[.passwordFile] ?? environment[Variables.password]
        guard properties.usesSASL, source == nil, !Password.canPrompt else { return }
        throw ValidationError("standard input has the records, so it cannot supply the password: \(Self.advice)")
    }

    private func password(_ environment: [String: String]) throws -> String {
        if let password = properties[.password] { return password }
        if let file = properties[.passwordFile] { return try Password.read(file) }
        let variable = environment[Variables.password]
        guard mechanism == .oauthBearer else {
            return try variable ?? Password.ask("Password for \(properties[.user] ?? "")", advice: Self.advice)
        }
        if let variable { return Variables.bare(variable) }
        guard let path = properties.path else { return try Password.ask("Token", advice: Self.advice) }
        throw ConfigurationError(
            "\(path) asks for OAUTHBEARER, and martlet does not request tokens from an identity provider: "
                + "give a token with --password-file or MARTLET_PASSWORD")
    }

    /// Adds where an unreachable address comes from, if the user did not give it.
    func explained(_ error: KafkaClientError) -> KafkaClientError {
        guard case .cannotConnect(let address, _) = error, !addresses.contains(where: { "\($0)" == address }) else { return error }
        return .invalid("\(error) (the cluster advertises that address; `martlet doctor` checks all of them)")
    }
}
