public import Environment
import Foundation
import Synchronization
import TextCoding

/// Validates OAUTHBEARER tokens (JWT, RFC 7519): their signature against the identity provider's keys, and their claims. Thread-safe.
public final class ProviderTokens: Sendable {
    /// The requirements on a token's claims (`sasl.oauthbearer.*`).
    public struct Rules: Sendable {
        /// The required issuer. nil: any token that is signed with one of the keys is accepted.
        public var issuer: String?
        /// A token must name one of these audiences. If the list is empty, only tokens without an audience are accepted.
        public var audiences: [String] = []
        /// How far the provider's clock may differ from this node's.
        public var clockSkew: Duration = .seconds(30)
        /// The claim that holds the user name.
        public var subjectClaim = "sub"
        public var scopeClaim = "scope"
        /// A token must have all of these scopes.
        public var scopes: [String] = []

        public init() {}
    }

    /// The user that a valid token identifies, and when the token expires.
    public struct Bearer: Hashable, Sendable {
        public var name: String
        public var until: WallTime
    }

    private struct State {
        var keys = KeySet()
        var misses = false
    }

    /// The maximum size of a token. Tokens that list all of a user's groups reach about 10,000 bytes.
    static let bytesMax = 65_536

    private let rules: Rules
    private let state = Mutex(State())

    public init(_ rules: Rules) { self.rules = rules }

    /// Replaces the known keys with the provider's current ones.
    public func use(_ keys: KeySet) { state.withLock { $0 = State(keys: keys) } }

    /// Whether a token has named an unknown key since the keys were last replaced. The provider may have rotated its keys.
    public var missesKey: Bool { state.withLock(\.misses) }

    package func bearer(of token: String, at now: WallTime) throws(TokenRefusal) -> Bearer {
        guard token.utf8.count <= Self.bytesMax else { throw TokenRefusal("it is larger than \(Self.bytesMax) bytes") }
        let parts = token.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, let signature = decodeTokenPart(parts[2]) else { throw TokenRefusal("it is not a signed token (JWT)") }
        let header = try Claims(parts[0])
        let name = try header.text("alg") ?? ""
        guard let algorithm = SignatureAlgorithm(rawValue: name) else {
            throw TokenRefusal("it is signed with the algorithm '\(name)', which is not accepted")
        }
        guard !header.has("crit") else { throw TokenRefusal("it requires unknown extensions (crit)") }
        let id = try header.text("kid")
        let keys = state.withLock { state in
            let keys = state.keys.keys(for: algorithm, id: id)
            if keys.isEmpty { state.misses = true }
            return keys
        }
        guard !keys.isEmpty else { throw TokenRefusal("the provider has no key '\(id ?? "")' for \(name)") }
        let signed = Array("\(parts[0]).\(parts[1])".utf8)
        guard keys.contains(where: { $0.isSignature(signature, of: signed, algorithm) }) else {
            throw TokenRefusal("its signature is invalid")
        }
        return try bearer(try Claims(parts[1]), at: now)
    }

    private func bearer(_ claims: Claims, at now: WallTime) throws(TokenRefusal) -> Bearer {
        let seconds = Double(now.milliseconds) / 1000
        let skew = rules.clockSkew / .seconds(1)
        guard let end = try claims.number("exp"), try claims.number("iat") != nil else {
            throw TokenRefusal("it lacks an issue time or an expiration time (iat, exp)")
        }
        guard end + skew > seconds else { throw TokenRefusal("it expired \(Int(min(seconds - end, 1e15))) s ago") }
        if let begin = try claims.number("nbf"), begin - skew > seconds { throw TokenRefusal("it is not valid yet") }
        if let issuer = rules.issuer {
            let made = try claims.text("iss")
            guard made?.isSameText(as: issuer) ?? false else {
                throw TokenRefusal("it was issued by '\(made ?? "")', but the expected issuer is \(issuer)")
            }
        }
        let audiences = try claims.texts("aud")
        let isForUs = audiences.contains { audience in rules.audiences.contains { $0.isSameText(as: audience) } }
        guard rules.audiences.isEmpty ? audiences.isEmpty : isForUs else {
            throw TokenRefusal(
                "its audience is \(audiences.isEmpty ? "not set" : audiences.joined(separator: ", ")), but sasl.oauthbearer.expected.audience is "
                    + (rules.audiences.isEmpty ? "not set" : rules.audiences.joined(separator: ",")))
        }
        // Providers write scopes as a list, or as one string separated by spaces.
        let scopes = try claims.texts(rules.scopeClaim).flatMap { $0.split(separator: " ").map(String.init) }
        guard rules.scopes.allSatisfy({ scope in scopes.contains { $0.isSameText(as: scope) } }) else {
            throw TokenRefusal(
                "it has the scopes '\(scopes.joined(separator: " "))', but lacks a required scope",
                lacking: rules.scopes.joined(separator: " "))
        }
        let name = (try claims.text(rules.subjectClaim) ?? "").trimmedAsInJava
        guard !name.isEmpty else { throw TokenRefusal("it names no user: the claim '\(rules.subjectClaim)' is missing") }
        return Bearer(name: name, until: WallTime(milliseconds: Int64(min((end + skew) * 1000, 1e17))))
    }
}

/// The header or the payload of a token: a JSON object.
private struct Claims: Decodable {
    private struct Name: CodingKey {
        var stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private let values: KeyedDecodingContainer<Name>

    init(from decoder: any Decoder) throws { values = try decoder.container(keyedBy: Name.self) }

    init(_ part: Substring) throws(TokenRefusal) {
        guard let bytes = decodeTokenPart(part) else { throw TokenRefusal("it is not a signed token (JWT)") }
        do {
            self = try JSONDecoder().decode(Claims.self, from: Data(bytes))
        } catch {
            throw TokenRefusal("a part of it is not valid JSON")
        }
    }

    func has(_ name: String) -> Bool { values.contains(Name(stringValue: name)) }

    func text(_ name: String) throws(TokenRefusal) -> String? { try value(name) }
    func number(_ name: String) throws(TokenRefusal) -> Double? { try value(name) }

    /// Reads a claim that is a string or a list of strings.
    func texts(_ name: String) throws(TokenRefusal) -> [String] {
        do throws(TokenRefusal) {
            return try text(name).map { [$0] } ?? []
        } catch {
            return try value(name) ?? []
        }
    }

    private func value<Value: Decodable>(_ name: String) throws(TokenRefusal) -> Value? {
        do {
            return try values.decodeIfPresent(Value.self, forKey: Name(stringValue: name))
        } catch {
            throw TokenRefusal("its '\(name)' has the wrong type")
        }
    }
}

/// A token has no padding, and only the alphabet for URLs (RFC 7515, section 2).
private func decodeTokenPart(_ part: Substring) -> [UInt8]? { part.contains { "+/=".contains($0) } ? nil : Base64URL.decode(part) }
