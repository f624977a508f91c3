import Environment
import Glibc
import NIOSSL

/// Tries certificates in the roles in which they will be used, and collects what fails.
///
/// A failure alone does not reject new certificates, because a deployment may not need what failed: its clients may skip the check of host
/// names, for example. They are rejected if they fail a check that the current ones pass.
struct TLSTrial {
    enum Check: Hashable {
        case hasBegun, hasNotExpired
        /// If the chain includes certificates of the issuer, one of them is valid now.
        case issuer
        /// At least one of the trusted CAs is valid now.
        case authorities
        case serverUsage, clientUsage
        /// A client that offers only this version completes a handshake with a listener of this policy.
        case listenerHandshake(TLSPolicy, TLSPolicy.Version)
        case clientHandshake
        /// Two nodes with these same files accept each other.
        case peerHandshake
        case nodeName
        case hostName(String)
    }

    struct Fault: Sendable {
        var check: Check
        var text: String
    }

    /// The system's clock, by which the handshakes judge certificates too.
    static var now: WallTime { WallTime(milliseconds: Int64(time(nil)) * 1000) }

    private let certificateFile: String
    private let authoritiesFile: String
    private(set) var faults: [Fault] = []

    /// The files are only named in messages.
    init(certificateFile: String?, authoritiesFile: String?) {
        self.certificateFile = certificateFile ?? ""
        self.authoritiesFile = authoritiesFile ?? ""
    }

    /// Throws the first fault that the current certificates do not have. Anything may replace a certificate that has expired.
    /// - Parameter current: the same trial of the certificates in use.
    func requireNoWorse(than current: TLSTrial) throws(TLSProblem) {
        let known = Set(current.faults.map(\.check))
        guard !known.contains(.hasNotExpired), let fault = faults.first(where: { !known.contains($0.check) }) else { return }
        throw TLSProblem(fault.text)
    }

    // MARK: Roles

    /// The issuer is not checked, because only the clients know which CAs they trust.
    /// - Parameter hosts: the names by which clients connect.
    mutating func tryAsListener(_ configuration: TLSConfiguration, policy: TLSPolicy, hosts: [String]) {
        guard let own = checkOwn(configuration, needs: [.serverUsage]) else { return }
        if policy.peerCertificate != .none { checkAuthorities(configuration) }
        var server = configuration
        server.certificateVerification = .none
        for version in [TLSPolicy.Version.tls13, .tls12] where policy.versions.contains(version) {
            var client = Self.trustingClient(TLSConfiguration.makeClientConfiguration())
            TLSPolicy(versions: version...version, suites: policy.suites).apply(to: &client)
            guard let cause = Self.failure(client: client, server: server) else { continue }
            let protocolName = version == .tls13 ? "TLSv1.3" : "TLSv1.2"
            note(.listenerHandshake(policy, version), own, "fails a \(protocolName) handshake with a client: \(cause)")
        }
        for host in hosts where !own.isValid(forHost: host) {
            note(.hostName(host), own, "is not valid for \(host), which this node advertises")
        }
    }

    /// Both as the node that connects and as the one that accepts.
    mutating func tryAsPeer(_ configuration: TLSConfiguration, node: NodeID) {
        guard let own = checkOwn(configuration, needs: [.serverUsage, .clientUsage]) else { return }
        checkAuthorities(configuration)
        if !TLSPeers.certificate(own, names: node) { note(.nodeName, own, "does not name \(TLSPeers.name(of: node))") }
        guard let cause = Self.failure(client: configuration, server: configuration) else { return }
        guard cause == "certificate verify failed" else { return note(.peerHandshake, own, "fails a handshake between nodes: \(cause)") }
        if let fault = Self.faultOfOwnChain(configuration), fault.kind != .unknownIssuer {
            return note(.peerHandshake, own, "would be rejected by the other nodes: \(fault)")
        }
        let untrusted =
            "is issued by \(own.issuer), which is not a valid CA in \(authoritiesFile), so the other nodes would reject it: "
            + "add that CA to the file, and any intermediate certificates to the certificate's"
        note(.peerHandshake, own, untrusted)
    }

    /// The issuer is not checked, because only the servers know which CAs they trust.
    mutating func tryAsClient(_ configuration: TLSConfiguration) {
        checkAuthorities(configuration)
        guard let own = checkOwn(configuration, needs: [.clientUsage]) else { return }
        var server = configuration
        server.certificateVerification = .noHostnameVerification
        server.trustRoots = .certificates([])
        guard let cause = Self.failure(client: Self.trustingClient(configuration), server: server, trustsAnyClient: true) else { return }
        note(.clientHandshake, own, "fails a handshake with a server: \(cause)")
    }

    // MARK: Checks

    /// - Returns: the certificate; nil if the configuration has none.
    private mutating func checkOwn(_ configuration: TLSConfiguration, needs usages: [Check]) -> CertificateDetails? {
        guard case .certificate(let leaf)? = configuration.certificateChain.first, let own = CertificateDetails(leaf) else { return nil }
        let now = Self.now
        if now > own.notAfter { note(.hasNotExpired, own, "expired on \(own.notAfter.day)") }
        if now < own.notBefore { note(.hasBegun, own, "is not valid yet: check its start date and the clocks") }
        if usages.contains(.serverUsage), !own.isForServers { note(.serverUsage, own, "lacks the extended key usage serverAuth") }
        if usages.contains(.clientUsage), !own.isForClients { note(.clientUsage, own, "lacks the extended key usage clientAuth") }
        let issuers = configuration.certificateChain.dropFirst().compactMap { source -> CertificateDetails? in
            if case .certificate(let certificate) = source { CertificateDetails(certificate) } else { nil }
        }.filter { $0.subject == own.issuer }
        if !issuers.isEmpty, !issuers.contains(where: { $0.notBefore <= now && now <= $0.notAfter }) {
            note(.issuer, own, "comes with a certificate of its issuer that has expired, or is not valid yet")
        }
        return own
    }

    private mutating func checkAuthorities(_ configuration: TLSConfiguration) {
        guard case .certificates(let trusted)? = configuration.trustRoots else { return }
        let now = Self.now
        guard !trusted.lazy.compactMap(CertificateDetails.init).contains(where: { $0.notBefore <= now && now <= $0.notAfter }) else {
            return
        }
        faults.append(Fault(check: .authorities, text: "every CA in \(authoritiesFile) has expired, or is not valid yet"))
    }

    private mutating func note(_ check: Check, _ own: CertificateDetails, _ text: String) {
        faults.append(Fault(check: check, text: "the certificate in \(certificateFile) (\(own.subject)) \(text)"))
    }

    private static func faultOfOwnChain(_ configuration: TLSConfiguration) -> ChainFault? {
        var chain: [NIOSSLCertificate] = []
        for case .certificate(let certificate) in configuration.certificateChain { chain.append(certificate) }
        do {
            let verifier = try ChainVerifier.make(for: configuration)
            return verifier?.verify(chain, of: .server(host: nil)) ?? verifier?.verify(chain, of: .client)
        } catch {
            return .undecodable
        }
    }

    private static func trustingClient(_ configuration: TLSConfiguration) -> TLSConfiguration {
        var client = configuration
        client.certificateVerification = .none
        return client
    }

    /// Why the handshake fails; nil if it succeeds.
    private static func failure(client: TLSConfiguration, server: TLSConfiguration, trustsAnyClient: Bool = false) -> String? {
        do {
            try MemoryHandshake.run(
                client: JavaTLSRules.context(client, verifier: ChainVerifier.make(for: client)),
                server: JavaTLSRules.context(server, verifier: ChainVerifier.make(for: server)), trustsAnyClient: trustsAnyClient)
            return nil
        } catch {
            return HandshakeFailure.word(error)?.lowercased().replacing("_", with: " ") ?? "\(error)"
        }
    }
}
