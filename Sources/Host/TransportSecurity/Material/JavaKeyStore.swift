import COpenSSL

/// A store in Java's JKS format, as the properties files of brokers and clients often name it. A mirror stores it as PEM, which every
/// release reads.
package struct JavaKeyStore {
    private struct KeyEntry {
        var protectedKey: [UInt8]
        var chain: [[UInt8]]
    }

    /// Reads big-endian numbers and counted bytes.
    private struct Reader {
        var rest: ArraySlice<UInt8>
        let damaged: TLSProblem

        mutating func bytes(_ count: Int) throws(TLSProblem) -> [UInt8] {
            guard count <= rest.count else { throw damaged }
            defer { rest = rest.dropFirst(count) }
            return Array(rest.prefix(count))
        }

        mutating func number(width: Int) throws(TLSProblem) -> Int { try bytes(width).reduce(0) { $0 << 8 | Int($1) } }

        mutating func counted(width: Int) throws(TLSProblem) -> [UInt8] {
            let count = try number(width: width)
            return try bytes(count)
        }

        mutating func certificate(version: Int) throws(TLSProblem) -> [UInt8] {
            // Version 2 names the certificate's type, which is always X.509.
            if version == 2 { _ = try counted(width: 2) }
            return try counted(width: 4)
        }

        /// The contents of a DER element.
        mutating func element(tag: Int) throws(TLSProblem) -> [UInt8] {
            guard try number(width: 1) == tag else { throw damaged }
            let length = try number(width: 1)
            guard length <= 0x84 else { throw damaged }
            return length < 0x80 ? try bytes(length) : try counted(width: length - 0x80)
        }
    }

    private static let magic: [UInt8] = [0xFE, 0xED, 0xFE, 0xED]
    private static let digestBytes = 20
    /// The format puts these words between the password and the contents in the store's checksum.
    private static let checksumSalt = Array("Mighty Aphrodite".utf8)

    private let path: String
    private let password: String?
    private var keys: [KeyEntry] = []
    private var trusted: [[UInt8]] = []

    package static func isOne(_ bytes: [UInt8]) -> Bool { bytes.starts(with: magic) }

    /// Like Java, it checks the store's integrity only if there is a password.
    /// - Parameter setting: the password's setting, for error messages.
    package init(_ bytes: [UInt8], path: String, password: String?, setting: String) throws(TLSProblem) {
        self.path = path
        self.password = password
        let contents = bytes.dropLast(Self.digestBytes)
        if let password, Self.digest(password, Self.checksumSalt + Array(contents)) != Array(bytes.suffix(Self.digestBytes)) {
            throw TLSProblem("\(path) cannot be opened: \(setting) is wrong, or the store is damaged")
        }
        var reader = Reader(rest: contents.dropFirst(Self.magic.count), damaged: TLSProblem("\(path) is a damaged JKS store"))
        let version = try reader.number(width: 4)
        guard version == 1 || version == 2 else { throw reader.damaged }
        for _ in 0..<(try reader.number(width: 4)) {
            let kind = try reader.number(width: 4)
            // The alias and the time of creation.
            _ = try reader.counted(width: 2)
            _ = try reader.bytes(8)
            switch kind {
            case 1:
                var entry = KeyEntry(protectedKey: try reader.counted(width: 4), chain: [])
                for _ in 0..<(try reader.number(width: 4)) { entry.chain.append(try reader.certificate(version: version)) }
                keys.append(entry)
            case 2: trusted.append(try reader.certificate(version: version))
            default: throw reader.damaged
            }
        }
    }

    /// The certificates that Java trusts, in PEM: trusted certificate entries, and the first certificate of each key.
    package func authorities() throws(TLSProblem) -> [UInt8] {
        let all: [[UInt8]] = trusted + keys.compactMap(\.chain.first)
        guard !all.isEmpty else { throw TLSProblem("\(path) holds no trusted certificate: add one with keytool -importcert") }
        return all.flatMap { Self.pem("CERTIFICATE", $0) }
    }

    /// A private key and its certificates, in PEM. Of several keys, it prefers one whose certificate has an issuer in the store.
    /// - Parameter keyPassword: tried before the store's password.
    package func identity(keyPassword: String?) throws(TLSProblem) -> [UInt8] {
        let found = try firstIdentity(of: keys.filter { $0.chain.count > 1 } + keys.filter { $0.chain.count <= 1 }, keyPassword)
        return Self.pem("PRIVATE KEY", found.key) + found.chain.flatMap { Self.pem("CERTIFICATE", $0) }
    }

    /// The key for a node. Of several keys, it prefers the same as a ``PKCS12Store``.
    func bestIdentity(keyPassword: String?) throws(TLSProblem) -> PKCS12Store.Identity {
        let ranked = keys.map { (entry: $0, rank: PKCS12Store.rank(der: $0.chain.first ?? [])) }
        return try firstIdentity(of: ranked.sorted { $1.rank.lexicographicallyPrecedes($0.rank) }.map(\.entry), keyPassword)
    }

    /// The first of these keys that one of the passwords decrypts.
    private func firstIdentity(of entries: [KeyEntry], _ keyPassword: String?) throws(TLSProblem) -> PKCS12Store.Identity {
        guard !entries.isEmpty else { throw TLSProblem("\(path) holds no private key: is it a trust store?") }
        let passwords: [String] = [keyPassword, password].compactMap(\.self)
        for entry in entries {
            for password in passwords {
                guard let key = try decrypt(entry.protectedKey, password: password) else { continue }
                return PKCS12Store.Identity(key: key, chain: entry.chain)
            }
        }
        throw TLSProblem("the key in \(path) cannot be decrypted: set ssl.key.password, or else ssl.keystore.password, to its password")
    }

    /// The key in PKCS#8; nil if the password is wrong. It is stored between a salt and a checksum, masked with a chain of digests.
    private func decrypt(_ protectedKey: [UInt8], password: String) throws(TLSProblem) -> [UInt8]? {
        var reader = Reader(rest: protectedKey[...], damaged: TLSProblem("\(path) is a damaged JKS store"))
        let sequence = try reader.element(tag: 0x30)
        reader.rest = sequence[...]
        // The algorithm, of which JKS has only one.
        _ = try reader.element(tag: 0x30)
        let data = try reader.element(tag: 0x04)
        guard data.count > 2 * Self.digestBytes else { throw reader.damaged }
        var mask = Array(data.prefix(Self.digestBytes))
        var key = Array(data.dropFirst(Self.digestBytes).dropLast(Self.digestBytes))
        for index in key.indices {
            if index % Self.digestBytes == 0 { mask = Self.digest(password, mask) }
            key[index] ^= mask[index % Self.digestBytes]
        }
        return Self.digest(password, key) == Array(data.suffix(Self.digestBytes)) ? key : nil
    }

    /// SHA-1 of the password in big-endian UTF-16, followed by the bytes. All zeros if libcrypto fails, which matches no checksum.
    private static func digest(_ password: String, _ bytes: [UInt8]) -> [UInt8] {
        let input: [UInt8] = password.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] } + bytes
        var output = [UInt8](repeating: 0, count: digestBytes)
        _ = EVP_Digest(input, input.count, &output, nil, EVP_sha1(), nil)
        return output
    }

    private static func pem(_ label: String, _ der: [UInt8]) -> [UInt8] {
        var text = Array("-----BEGIN \(label)-----\n".utf8)
        // 48 bytes are one line of Base64, to which libcrypto appends a zero.
        for start in stride(from: 0, to: der.count, by: 48) {
            let part = Array(der.dropFirst(start).prefix(48))
            var line = [UInt8](repeating: 0, count: 65)
            let count = EVP_EncodeBlock(&line, part, Int32(part.count))
            text.append(contentsOf: line.prefix(Int(count)))
            text.append(UInt8(ascii: "\n"))
        }
        return text + Array("-----END \(label)-----\n".utf8)
    }
}

extension TLSFiles {
    /// The bytes of a certificate file or a store, whose format a client must know before it can use them.
    package static func contents(of path: String) throws(TLSProblem) -> [UInt8] { try TLSMaterial.read(path, [:]) }
}
