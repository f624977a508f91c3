import Foundation
import TextCoding

/// The keys with which a provider signs its tokens, as it publishes them (JWKS, RFC 7517).
public struct KeySet: Sendable {
    public struct Problem: Error, Hashable, CustomStringConvertible {
        public let description: String
    }

    struct Entry: Sendable {
        /// The key id (`kid`), by which tokens refer to the key.
        var id: String?
        /// nil: the key may be used with any algorithm of its type.
        var algorithm: String?
        var key: VerificationKey
    }

    let entries: [Entry]

    /// An empty set, with which no token is valid.
    public init() { entries = [] }

    /// Parses a JWKS document. Keys that are not for signatures, or have an unknown type, are skipped.
    public init(_ text: String) throws(Problem) {
        let set: PublishedSet
        do {
            set = try JSONDecoder().decode(PublishedSet.self, from: Data(text.utf8))
        } catch {
            throw Problem(description: "it is not a JSON Web Key Set (JWKS): expected {\"keys\": [...]}")
        }
        entries = set.keys.compactMap(\.entry)
        guard !entries.isEmpty else {
            throw Problem(
                description:
                    "none of its \(set.keys.count) keys can verify token signatures: the supported keys are RSA with at least 2048 bits, P-256, P-384, P-521 and Ed25519"
            )
        }
    }

    /// The keys that may have signed a token.
    /// - Parameter id: the key id in the token; nil if it has none.
    func keys(for algorithm: SignatureAlgorithm, id: String?) -> [VerificationKey] {
        entries.filter { entry in
            entry.key.kind == algorithm.keyKind && (entry.algorithm ?? algorithm.rawValue) == algorithm.rawValue
                && (id.map { entry.id?.isSameText(as: $0) ?? false } ?? true)
        }.map(\.key)
    }
}

private struct PublishedSet: Decodable {
    var keys: [Element]

    /// A malformed key is left out, and the others stay usable (RFC 7517, section 5).
    struct Element: Decodable {
        var entry: KeySet.Entry?

        init(from decoder: any Decoder) throws {
            do {
                entry = try PublishedKey(from: decoder).entry
            } catch is DecodingError {
                entry = nil
            }
        }
    }
}

/// A JSON Web Key, with the fields of all key types.
private struct PublishedKey: Decodable {
    var kty: String
    var kid, use, alg, crv: String?
    /// The modulus and exponent of an RSA key.
    var n, e: String?
    /// The coordinates of an elliptic curve key.
    var x, y: String?

    /// What the key may be used for (RFC 7517, section 4.3); nil: anything.
    var operations: [String]?

    private enum CodingKeys: String, CodingKey {
        case kty, kid, use, alg, crv, n, e, x, y
        case operations = "key_ops"
    }

    var entry: KeySet.Entry? {
        guard use ?? "sig" == "sig", operations?.contains("verify") ?? true else { return nil }
        return key.map { KeySet.Entry(id: kid, algorithm: alg, key: $0) }
    }

    private var key: VerificationKey? {
        // Some providers pad these numbers, or use the standard alphabet.
        func bytes(_ text: String?) -> [UInt8]? { text.flatMap(Base64URL.decode) }
        switch kty {
        case "RSA":
            guard let modulus = bytes(n), let exponent = bytes(e) else { return nil }
            return .rsa(modulus: modulus, exponent: exponent)
        case "EC":
            guard let curve = crv.flatMap(EllipticCurve.init), let x = bytes(x), let y = bytes(y) else { return nil }
            return .point(x, y, on: curve)
        case "OKP":
            guard crv == "Ed25519", let x = bytes(x) else { return nil }
            return .ed25519(x)
        default: return nil
        }
    }
}
