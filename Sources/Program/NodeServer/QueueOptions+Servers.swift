import NodeConfig
import SeaweedMQ
import TransportSecurity

extension QueueOptions {
    /// Reads the certificates and the signing key, so that a node with unusable files does not start.
    func servers(_ files: inout NodeFiles) throws(TLSProblem) -> SeaweedServers {
        func dialler(for name: String, offering protocols: [String]) throws(TLSProblem) -> ReloadingDialler {
            let dialler = ReloadingDialler.dialler(
                "TLS for SeaweedMQ's \(name)", authorities: authorities, identity: identity, checksHostName: checksHostName,
                protocols: protocols)
            _ = try dialler.current.get()
            return dialler
        }
        var servers = SeaweedServers(brokers: brokers.addresses, filers: filers.addresses)
        if brokers.usesTLS { servers.brokerTLS = files.add(try dialler(for: "brokers", offering: ["h2"])) }
        if filers.usesTLS { servers.filerTLS = files.add(try dialler(for: "filers", offering: [])) }
        if let path = signingKeyFile {
            let key = files.addSecret(OwnKey.queueSigningKeyFile.rawValue, "key", path: path) { try PasswordText.read($0) }
            _ = try key.current.get()
            servers.signingKey = { try key.latest.get() }
        }
        return servers
    }

    func certificateChecks(_ servers: SeaweedServers?) -> [CertificateCheck] {
        [(servers?.brokerTLS, brokers), (servers?.filerTLS, filers)].compactMap { dialler, group in
            dialler.map { CertificateCheck($0, seaweedServers: group.addresses) }
        }
    }
}
