import NIOSSL

/// The settings of a TLS context, apart from its ``TLSFiles``.
public struct TLSPolicy: Hashable, Sendable {
    public enum Version: Int, Hashable, Sendable, Comparable {
        case tls12 = 12
        case tls13 = 13

        public static func < (a: Version, b: Version) -> Bool { a.rawValue < b.rawValue }

        var value: TLSVersion {
            switch self {
            case .tls12: .tlsv12
            case .tls13: .tlsv13
            }
        }
    }

    /// Whether the peer must present a certificate.
    public enum PeerCertificate: Hashable, Sendable {
        case none
        /// A certificate is optional, but must be valid if presented.
        case requested
        case required
    }

    public var versions: ClosedRange<Version>
    /// The TLS 1.2 suites.
    public var suites: [CipherSuite]
    public var peerCertificate: PeerCertificate
    /// In order of preference, each once; empty for all.
    package var tls13Suites: [TLS13Suite] = []

    public init(
        versions: ClosedRange<Version> = .tls12 ... .tls13, suites: [CipherSuite] = CipherSuite.preferred,
        peerCertificate: PeerCertificate = .none
    ) {
        self.versions = versions
        self.suites = suites
        self.peerCertificate = peerCertificate
    }

    /// Sets the versions and the TLS 1.2 suites.
    func apply(to configuration: inout TLSConfiguration) {
        configuration.minimumTLSVersion = versions.lowerBound.value
        configuration.maximumTLSVersion = versions.upperBound.value
        configuration.cipherSuiteValues = suites.map(\.value)
    }
}
