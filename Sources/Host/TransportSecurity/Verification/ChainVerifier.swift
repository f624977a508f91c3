import COpenSSL
import NIOSSL
import Synchronization

/// Decides whether a peer's certificates are valid, for all incoming and outgoing connections. Thread-safe.
///
/// BoringSSL only runs the handshake. Libcrypto builds and validates a path (``PathValidation``), and ``JavaPathRules`` adds the rules that
/// Kafka's users rely on. Java tries every path, whereas libcrypto keeps to the first issuer that fits. After a failure, the verifier
/// therefore asks again without the issuer at fault.
final class ChainVerifier: Sendable {
    /// What the peer is.
    enum Role: Equatable {
        case client
        /// With the host name or address that was dialled, if the certificate must be valid for it.
        case server(host: String?)
    }

    /// These limit the work that a peer can cause. Further certificates are ignored, and further paths are not tried.
    private static let presentedMax = 16
    private static let attemptsMax = 16

    let revocations: Revocations?
    private let trusted: TrustStore
    /// A handshake callback cannot pass its result to the connection, which finds it here by the peer's certificate. The paths are also
    /// listed under their intermediate CAs, so that a certificate which comes again is not decoded again.
    private let paths = Mutex(RecentCertificates<[DecodedCertificate]>(countMin: 512))
    private let faults = Mutex(RecentCertificates<ChainFault>(countMin: 32))

    init(_ trusted: TrustStore, revocations: Revocations? = nil) {
        self.trusted = trusted
        self.revocations = revocations
    }

    /// Nil if the configuration verifies nothing.
    static func make(for configuration: TLSConfiguration) throws -> ChainVerifier? {
        configuration.certificateVerification == .none ? nil : ChainVerifier(try TrustStore(configuration))
    }

    /// - Parameter chain: in DER, the peer's own certificate first.
    /// - Returns: nil if the chain is accepted.
    func verify(_ chain: [[UInt8]], of role: Role) -> ChainFault? {
        guard let own = chain.first else { return .undecodable }
        // Otherwise the next user of libcrypto on this thread would find these errors.
        defer { ERR_clear_error() }
        do throws(ChainFault) {
            let path = try search(from: own, through: chain.prefix(Self.presentedMax).dropFirst(), role)
            if case .server(let host?) = role, path[0].details?.isValid(forHost: host) != true {
                throw ChainFault(.otherName, at: 0, of: path, "is not for \(host)")
            }
            paths.withLock { paths in
                for index in path.indices where index == 0 || trusted.byDER[path[index].der] == nil {
                    paths[path[index].der] = Array(path[index...])
                }
            }
            return nil
        } catch {
            faults.withLock { $0[own] = error }
            return error
        }
    }

    /// The same for NIOSSL's certificates.
    func verify(_ chain: [NIOSSLCertificate], of role: Role) -> ChainFault? {
        do { return verify(try chain.map { try $0.toDERBytes() }, of: role) } catch { return .undecodable }
    }

    /// The path with which a certificate was accepted recently.
    func path(of der: [UInt8]) -> [DecodedCertificate]? { paths.withLock { $0[der] } }

    /// The same for NIOSSL's certificate.
    func path(of certificate: NIOSSLCertificate) -> [DecodedCertificate]? {
        // A certificate that cannot be encoded was not accepted either.
        do { return path(of: try certificate.toDERBytes()) } catch { return nil }
    }

    /// The ``ChainFault`` behind the error of a handshake that this verifier has just rejected. Other errors stay as they are.
    func explain(_ error: any Error, of handler: NIOSSLHandler) -> any Error {
        guard HandshakeFailure.word(error) == "CERTIFICATE_VERIFY_FAILED", let certificate = handler.peerCertificate else { return error }
        let der: [UInt8]
        do { der = try certificate.toDERBytes() } catch { return ChainFault.undecodable }
        guard let fault = faults.withLock({ $0[der] }) else { return error }
        return fault
    }

    // MARK: Searching

    private func search(from der: [UInt8], through others: ArraySlice<[UInt8]>, _ role: Role) throws(ChainFault) -> [DecodedCertificate] {
        if let pinned = trusted.byDER[der] { return try attempt(from: pinned, through: [], to: [pinned], role) }
        guard let own = decode(der)?.asEndEntity else { throw .undecodable }
        var presented = others.filter { trusted.byDER[$0] == nil }.compactMap(decode)
        var anchors = trusted.all
        var reported: ChainFault?
        for _ in 0..<Self.attemptsMax {
            do throws(ChainFault) {
                return try attempt(from: own, through: presented, to: anchors, role)
            } catch {
                // Leaving out issuers always ends in an unknown one, which says nothing new.
                let saysMore = error.kind != .unknownIssuer && (reported?.kind == .unknownIssuer || error.isOfOwnCertificate)
                if reported == nil || saysMore { reported = error }
                guard let suspect = error.suspect else { break }
                presented.removeAll { $0.der == suspect.der }
                anchors.removeAll { $0 === suspect }
            }
        }
        throw reported ?? .undecodable
    }

    private func attempt(
        from own: DecodedCertificate, through presented: [DecodedCertificate], to anchors: [DecodedCertificate], _ role: Role
    ) throws(ChainFault) -> [DecodedCertificate] {
        guard let details = own.details else { throw .undecodable }
        var path = try PathValidation.path(from: own, through: presented, to: anchors)
        let anchor = path.count - 1
        // The name constraints and the revocation of the anchor's own issuers still apply.
        path += trusted.issuers(of: path[anchor])
        try JavaPathRules(path: path, anchor: anchor, own: details, role: role).check()
        if let fault = revocations?.fault(of: path) {
            let isAboveAnchor = path[(anchor + 1)...].contains { $0 === fault.suspect }
            throw isAboveAnchor ? fault.suspecting(path[anchor]) : fault
        }
        return path
    }

    private func decode(_ der: [UInt8]) -> DecodedCertificate? { path(of: der)?.first ?? DecodedCertificate(der) }
}

/// Values by the DER of a certificate. It keeps at least the last `countMin` that were set, and at most twice as many.
private struct RecentCertificates<Value> {
    private let countMin: Int
    private var newer: [[UInt8]: Value] = [:]
    private var older: [[UInt8]: Value] = [:]

    init(countMin: Int) { self.countMin = countMin }

    subscript(der: [UInt8]) -> Value? {
        get { newer[der] ?? older[der] }
        set {
            if newer.count >= countMin {
                older = newer
                newer = [:]
            }
            newer[der] = newValue
        }
    }
}
