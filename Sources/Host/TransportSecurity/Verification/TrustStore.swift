import COpenSSL
import Glibc
import NIOSSL
import Synchronization

/// The trusted certificates of a TLS configuration.
struct TrustStore: Sendable {
    /// In the order of their files.
    private(set) var all: [DecodedCertificate] = []
    private(set) var byDER: [[UInt8]: DecodedCertificate] = [:]

    /// Where NIOSSL looks for the system's CAs.
    private static let systemBundles = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"]
    private static let systemDirectory = "/etc/ssl/certs"
    /// Decoding the system's CAs takes tens of milliseconds, so they are kept until their files change.
    private static let systemCache = Mutex<(stamps: [FileStamp?], store: TrustStore)?>(nil)

    init(_ certificates: [NIOSSLCertificate]) throws { try add(certificates) }

    /// Blocks on the disk, unless the configuration holds the certificates.
    init(_ configuration: TLSConfiguration) throws {
        switch configuration.trustRoots {
        case .certificates(let certificates)?: try self.init(certificates)
        case .file(let path)?: try self.init(Self.certificates(inDirectory: path) ?? NIOSSLCertificate.fromPEMFile(path))
        default: self = try Self.system()
        }
        for case .certificates(let certificates) in configuration.additionalTrustRoots { try add(certificates) }
    }

    /// The valid trusted certificates above this one, up to a root if the store has it.
    func issuers(of certificate: DecodedCertificate) -> [DecodedCertificate] {
        var path = [certificate]
        while let last = path.last, !last.isRoot {
            let issuer = all.first { candidate in
                X509_check_issued(candidate.handle, last.handle) == X509_V_OK && !path.contains { $0 === candidate } && candidate.isCurrent
                    && last.isSigned(by: candidate)
            }
            guard let issuer else { break }
            path.append(issuer)
        }
        return Array(path.dropFirst())
    }

    private mutating func add(_ certificates: [NIOSSLCertificate]) throws {
        for certificate in certificates {
            let der = try certificate.toDERBytes()
            guard byDER[der] == nil else { continue }
            guard let decoded = DecodedCertificate(der) else { throw TLSProblem("a trusted certificate cannot be decoded") }
            all.append(decoded)
            byDER[der] = decoded
        }
    }

    private static func system() throws -> TrustStore {
        let stamps = (systemBundles + [systemDirectory]).map(FileStamp.init)
        return try systemCache.withLock { cache in
            if let cache, cache.stamps == stamps { return cache.store }
            let bundle = try systemBundles.first { FileStamp($0) != nil }.map { try NIOSSLCertificate.fromPEMFile($0) }
            let store = try TrustStore((bundle ?? []) + (certificates(inDirectory: systemDirectory) ?? []))
            cache = (stamps, store)
            return store
        }
    }

    /// The certificates that `openssl rehash` has linked, such as `5ad8a5d6.0`; nil if the path is no directory.
    private static func certificates(inDirectory path: String) -> [NIOSSLCertificate]? {
        guard let directory = opendir(path) else { return nil }
        defer { closedir(directory) }
        var names: [String] = []
        while let entry = readdir(directory) {
            let name = String(cString: UnsafeRawPointer(entry.pointer(to: \.d_name)!).assumingMemoryBound(to: CChar.self))
            let parts = name.split(separator: ".")
            if parts.count == 2, parts[0].count == 8, parts[0].allSatisfy(\.isHexDigit), parts[1].allSatisfy(\.isNumber) {
                names.append(name)
            }
        }
        return names.sorted().flatMap { name -> [NIOSSLCertificate] in
            // Removed packages leave dangling links. Such a CA is not trusted, which is what a failed handshake then reports.
            do { return try NIOSSLCertificate.fromPEMFile("\(path)/\(name)") } catch { return [] }
        }
    }
}
