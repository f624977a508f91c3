import Environment
import NodeConfig
import SeaweedMQ
import TransportSecurity

extension QueueOptions {
    /// Reads the certificates and the signing key, so that a node with unusable files does not start.
    func servers(_ environment: any NodeEnvironment) throws -> SeaweedServers {
        func dialler(offering protocols: [String]) throws(TLSProblem) -> ReloadingDialler {
            try ReloadingDialler(authorities: authorities, identity: identity, checksHostName: checksHostName, protocols: protocols) {
                environment.log(.warning, "TLS: the new certificates for SeaweedMQ cannot be used, so the current ones stay in use: \($0)")
            }
        }
        var servers = SeaweedServers(brokers: brokers.addresses, filers: filers.addresses)
        if brokers.usesTLS { servers.brokerTLS = try dialler(offering: ["h2"]) }
        if filers.usesTLS { servers.filerTLS = try dialler(offering: []) }
        if let path = signingKeyFile {
            _ = try PasswordText.read(path)
            servers.signingKey = { try PasswordText.read(path) }
        }
        return servers
    }
}
