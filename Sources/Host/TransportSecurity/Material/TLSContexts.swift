package import Environment
public import NIOSSL
import Synchronization

/// One use of a node's certificate.
package enum TLSRole: Hashable, Sendable {
    /// A port for clients or operators.
    case listener(TLSPolicy)
    /// Both ends of the connections to other nodes.
    case peer(TLSPolicy, NodeID)

    var policy: TLSPolicy {
        switch self {
        case .listener(let policy), .peer(let policy, _): policy
        }
    }
}

/// The TLS contexts for one set of files, rebuilt when the files change and pass a ``TLSTrial`` in all of their roles. Thread-safe.
///
/// A connection keeps its context, so a reload drops no connection. New handshakes use the newest context. Session tickets of an old
/// context are invalid in a new one, so a client of a removed CA cannot resume its session.
public final class TLSContexts: Sendable {
    private struct Loaded: Sendable {
        let material: TLSMaterial
        let contexts: [TLSPolicy: SecureContext]
        /// The faults for which no client accepts these files.
        var fatalFaults: [TLSTrial.Fault] = []
        /// Whether this or an earlier certificate has named the node. One that has no peers needs no name.
        var hasNamedNode = false
    }

    public let files: TLSFiles
    private let reloaded: ReloadedFiles<Loaded>
    private let revocations: Revocations?
    private let expiryCheck = Mutex((generation: 0, due: WallTime(milliseconds: .min)))

    /// Reads the files; blocks on the disk.
    /// - Parameter hosts: returns the host names and addresses that the listeners advertise at the moment.
    package init(
        _ files: TLSFiles, _ roles: [TLSRole], revocations: Revocations? = nil, hosts: @escaping @Sendable () -> [String] = { [] }
    ) throws(TLSProblem) {
        self.files = files
        self.revocations = revocations
        reloaded = ReloadedFiles<Loaded>(
            "TLS", paths: files.paths, keeping: "the new certificates cannot be used, so the current ones stay in use",
            reloaded: { "\(files.certificate) reloaded: \($0.material.summary); existing connections stay open" },
            flaw: { Self.flaw(of: $0, files) }, load: { try Self.load(files, roles, revocations, hosts: hosts(), replacing: $0) })
        _ = try reloaded.current.get()
    }

    /// The newest context of one of the policies given at the start.
    public subscript(policy: TLSPolicy) -> NIOSSLContext { context(for: policy).native }

    func context(for policy: TLSPolicy) -> SecureContext {
        guard let context = loaded.contexts[policy] else { violated("a TLS context may be requested only for a policy given at startup") }
        return context
    }

    /// What the node's own certificate says.
    public var ownCertificate: CertificateDetails { loaded.material.chainDetails[0] }

    /// Rises when the contexts or the revocation lists are replaced.
    package var generation: Int { reloaded.generation + (revocations?.generation ?? 0) }

    /// When the certificate expires, by its file. A trusted CA on its path is listed too, if that expires first.
    package var ends: [(file: String, end: WallTime)] {
        let material = loaded.material
        guard material.pathEnd.isOfAuthority, let authorities = files.authorities else {
            return [(files.certificate, material.pathEnd.time)]
        }
        return [(files.certificate, material.chainDetails[0].notAfter), (authorities, material.pathEnd.time)]
    }

    /// A client without a certificate that trusts the CAs in use.
    package func anonymousDialler() throws -> TLSDialler { try TLSDialler(trusting: loaded.material.authorities) }

    private var loaded: Loaded {
        guard case .success(let loaded) = reloaded.current else { violated("TLS contexts exist only if their files were usable once") }
        return loaded
    }

    // MARK: Loading

    private static func load(
        _ files: TLSFiles, _ roles: [TLSRole], _ revocations: Revocations?, hosts: [String], replacing current: Loaded?
    ) throws -> Loaded {
        let material = try TLSMaterial(files)
        var contexts: [TLSPolicy: SecureContext] = [:]
        for role in roles { contexts[role.policy] = try material.context(role.policy, revocations: revocations) }
        var loaded = Loaded(material: material, contexts: contexts)
        let result = trial(of: loaded, files, roles, hosts: hosts)
        if let current, !result.faults.isEmpty { try result.requireNoWorse(than: trial(of: current, files, roles, hosts: hosts)) }
        let hasNamedNode = current?.hasNamedNode == true || !result.faults.contains { $0.check == .nodeName }
        loaded.hasNamedNode = hasNamedNode
        loaded.fatalFaults = result.faults.filter { fault in
            switch fault.check {
            case .hasBegun, .serverUsage: true
            case .nodeName: hasNamedNode
            case .listenerHandshake(let policy, let version): version == policy.versions.upperBound
            // The verdict reports an expiry by itself, and the other nodes are probed.
            default: false
            }
        }
        let isForPeers = roles.contains { if case .peer = $0 { true } else { false } }
        revocations?.note(files, authorities: material.trusted.all, ownPath: isForPeers ? material.ownPath : nil)
        return loaded
    }

    private static func trial(of loaded: Loaded, _ files: TLSFiles, _ roles: [TLSRole], hosts: [String]) -> TLSTrial {
        var trial = TLSTrial(certificateFile: files.certificate, authoritiesFile: files.authorities)
        var tried: Set<TLSRole> = []
        for role in roles where tried.insert(role).inserted {
            guard let configuration = loaded.contexts[role.policy]?.native.configuration else { violated("every role has a TLS context") }
            switch role {
            case .listener(let policy): trial.tryAsListener(configuration, policy: policy, hosts: hosts)
            case .peer(_, let node): trial.tryAsPeer(configuration, node: node)
            }
        }
        return trial
    }

    /// Such files are in use if the node started with them, or if the previous certificate had expired.
    private static func flaw(of loaded: Loaded, _ files: TLSFiles) -> NodeProblem? {
        let hasBegun = TLSTrial.now >= loaded.material.chainDetails[0].notBefore
        guard let fault = loaded.fatalFaults.first(where: { $0.check != .hasBegun || !hasBegun }) else { return nil }
        // Only a restart replaces a PEM text, so the problem must not forbid one.
        let kind: NodeProblem.Kind = files.texts[files.certificate] == nil ? .certificateRejected : .fileUnusable
        return NodeProblem(kind, "TLS: new connections fail, because \(fault.text)", remedy: NodeProblem.certificateRemedy)
    }
}

extension TLSContexts: Reloadable {
    package var subject: String { reloaded.subject }

    @discardableResult
    package func refresh(always: Bool, at now: WallTime, log: (LogLevel, String) -> Void) -> NodeProblem? {
        let problem = reloaded.refresh(always: always, at: now, log: log)
        checkExpiry(at: now, log: log)
        return problem
    }

    /// After each reload and once a day, logs the certificates that expire soon or have expired.
    private func checkExpiry(at now: WallTime, log: (LogLevel, String) -> Void) {
        let generation = reloaded.generation
        let isDue = expiryCheck.withLock { check in
            guard now >= check.due || generation != check.generation else { return false }
            check = (generation, WallTime(milliseconds: now.milliseconds + CertificateExpiry.day))
            return true
        }
        guard isDue else { return }
        let material = loaded.material
        for certificate in material.chainDetails { CertificateExpiry(certificate, in: files.certificate, at: now)?.logExpiry(log) }
        for certificate in material.authorityDetails {
            CertificateExpiry(certificate, in: files.authorities ?? "", at: now)?.logExpiry(log)
        }
    }
}
