import ClusterMetadata

/// Finds the environment variables that misspell a protection. Other unknown variables are ignored, because Kubernetes and applications
/// use the same prefixes.
enum ProtectionSpellings {
    /// The settings of Kafka without which a node would be open.
    static let ofKafka = [
        BrokerConfigs.authorizerClassName.name, BrokerConfigs.sslClientAuth.name, BrokerConfigs.listenerSecurityProtocolMap.name,
        BrokerConfigs.saslOAuthBearerExpectedAudience.name, BrokerConfigs.saslOAuthBearerExpectedIssuer.name,
    ]

    /// Those of Kafka and Martlet.
    static let all =
        ofKafka + [BrokerConfigs.saslOAuthBearerExpectedScope.name]
        + [OwnKey.adminTokenFile, .adminToken, .tlsCRL, .archiveEncryption].map(\.rawValue)

    /// The protection that an unknown key resembles, if any.
    /// - Parameter key: in lower case, with dots between its words.
    static func meant(by key: String, among protections: [String]) -> String? {
        let key = key.replacing("authoriser", with: "authorizer")
        return protections.first { protection in
            let known = protection.replacing("-", with: ".")
            if key.hasPrefix(known) || (key.hasPrefix("authorizer") && known.hasPrefix(key)) { return true }
            let mistakesMax = min(2, known.count / 6)
            return abs(key.count - known.count) <= mistakesMax && Spelling.distance(Array(key.utf8), Array(known.utf8)) <= mistakesMax
        }
    }
}
