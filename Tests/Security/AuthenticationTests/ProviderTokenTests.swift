import Environment
import Testing
import TextCoding

@testable import Authentication

@Suite("A login by a provider's token")
struct ProviderTokenTests {
    private struct Unexpected: Error {}

    private static let during = WallTime(milliseconds: 1_800_000_600_000)
    private static let end = 1_800_003_600_000 as Int64

    private func tokens(change: (inout ProviderTokens.Rules) -> Void = { _ in }) throws -> ProviderTokens {
        var rules = ProviderTokens.Rules()
        rules.audiences = ["kafka"]
        change(&rules)
        let tokens = ProviderTokens(rules)
        tokens.use(try KeySet(TokenSamples.keys))
        return tokens
    }

    private func refusal(
        of token: String, at time: WallTime = during, change: (inout ProviderTokens.Rules) -> Void = { _ in }
    ) throws -> TokenRefusal? {
        let tokens = try tokens(change: change)
        do throws(TokenRefusal) {
            _ = try tokens.bearer(of: token, at: time)
            return nil
        } catch {
            return error
        }
    }

    @Test(arguments: ["RS256", "PS384", "ES256", "ES512", "EdDSA"])
    func isByAnyKindOfKeyAndNotWithoutIt(algorithm: String) throws {
        let token = try #require(TokenSamples.tokens[algorithm])
        let bearer = try tokens().bearer(of: token, at: Self.during)
        #expect(bearer == .init(name: "alice", until: WallTime(milliseconds: Self.end + 30_000)))
        // Any other letter in what is signed, and in the signature.
        let letters = Array(token)
        let header = try #require(letters.firstIndex(of: "."))
        for place in stride(from: header + 1, to: letters.count - 1, by: 7) where letters[place] != "." {
            var changed = letters
            changed[place] = changed[place] == "A" ? "B" : "A"
            #expect(try refusal(of: String(changed)) != nil, "\(algorithm), letter \(place)")
        }
    }

    @Test func claimsMustHaveTheExpectedValues() throws {
        let token = try #require(TokenSamples.tokens["RS256"])
        #expect(try refusal(of: token) { $0.issuer = "https://login.example.com" } == nil)
        #expect(try refusal(of: token) { $0.issuer = "https://elsewhere.example.com" }?.cause.contains("issued by") ?? false)
        #expect(try refusal(of: token) { $0.audiences = ["else", "other"] } == nil)
        #expect(try refusal(of: token) { $0.audiences = ["else"] }?.cause.contains("audience is kafka, other") ?? false)
        // As in Kafka: a token for somebody else is none for whoever does not say who he is.
        #expect(try refusal(of: token) { $0.audiences = [] }?.cause.contains("expected.audience is not set") ?? false)
        #expect(try refusal(of: token) { $0.scopes = ["write", "read"] } == nil)
        let lacking = try refusal(of: token) { $0.scopes = ["read", "admin"] }
        #expect(lacking?.answer == #"{"status":"insufficient_scope", "scope":"read admin"}"#)
        #expect(try refusal(of: token) { $0.subjectClaim = "email" }?.cause.contains("names no user") ?? false)
        #expect(try refusal(of: token) { $0.subjectClaim = "iat" }?.cause.contains("wrong type") ?? false)
        #expect(try tokens { $0.subjectClaim = "iss" }.bearer(of: token, at: Self.during).name == "https://login.example.com")
    }

    @Test func itCountsForItsTimeAsClocksDiffer() throws {
        let token = try #require(TokenSamples.tokens["ES256"])
        #expect(try refusal(of: token, at: WallTime(milliseconds: Self.end + 29_000)) == nil)
        #expect(try refusal(of: token, at: WallTime(milliseconds: Self.end + 31_000))?.cause.contains("expired 31 s ago") ?? false)
        #expect(try refusal(of: token, at: WallTime(milliseconds: Self.end + 1)) { $0.clockSkew = .zero } != nil)
        #expect(try refusal(of: TokenSamples.endless)?.cause.contains("an expiration time") ?? false)
    }

    @Test func ofOneThatNamesNoKeyAllAreTried() throws {
        let tokens = try tokens {
            $0.audiences = []
            ($0.scopeClaim, $0.scopes) = ("scp", ["read"])
        }
        #expect(try tokens.bearer(of: TokenSamples.general, at: Self.during).name == "bob")
        #expect(!tokens.missesKey)
    }

    /// What has fooled others: no signature at all, or one made with the key that everybody can read.
    @Test func oneThatIsNotSignedByTheProviderIsNone() throws {
        let parts = try #require(TokenSamples.tokens["RS256"]).split(separator: ".")
        func token(_ header: String) -> String { "\(ScramMessage.base64(Array(header.utf8)).filter { $0 != "=" }).\(parts[1])." }
        for name in ["none", "None", "HS256", "RS1", ""] {
            #expect(
                try refusal(of: token(#"{"alg":"\#(name)","kid":"rsa"}"#) + parts[2])?.cause.contains("not accepted") ?? false, "\(name)")
        }
        #expect(try refusal(of: token(#"{"alg":"none"}"#)) != nil)
        #expect(try refusal(of: token(#"{"alg":"RS256","crit":["b64"]}"#) + parts[2])?.cause.contains("crit") ?? false)
        for text in ["", ".", "..", "a.b.c", "\(parts[0]).\(parts[1])", String(repeating: "a", count: 70_000)] {
            #expect(try refusal(of: text) != nil)
        }
    }

    @Test func aKeyThatIsNotKnownIsAskedFor() throws {
        let tokens = ProviderTokens(.init())
        let token = try #require(TokenSamples.tokens["ES256"])
        #expect(!tokens.missesKey)
        #expect(throws: TokenRefusal.self) { try tokens.bearer(of: token, at: Self.during) }
        #expect(tokens.missesKey)
        tokens.use(try KeySet(TokenSamples.keys))
        #expect(!tokens.missesKey)
    }

    @Test func keysAreOnlyThoseThatCheckSignatures() throws {
        #expect(try KeySet(TokenSamples.keys).entries.map(\.id) == ["rsa", "p256", "p521", "ed"])
        for text in [
            "", "[]", "{}", #"{"keys":[]}"#, #"{"keys":[{"kty":"RSA","n":"AQAB","e":"AQAB"}]}"#, #"{"keys":[{"kty":"EC","crv":"P-256"}]}"#,
        ] {
            #expect(throws: KeySet.Problem.self, "\(text)") { try KeySet(text) }
        }
    }

    @Test func theTalkGoesAsInTheStandard() throws {
        let (tokens, token) = (try tokens(), try #require(TokenSamples.tokens["EdDSA"]))
        func step(_ text: String) throws -> BearerServer.Step {
            var server = BearerServer()
            return try server.take(Array(text.utf8), tokens, at: Self.during)
        }
        for text in [
            String(decoding: BearerServer.message(with: token), as: UTF8.self), "n,a=alice,\u{1}auth=bearer \(token)\u{1}\u{1}",
            "n,,\u{1}host=h\u{1}auth=Bearer \(token)\u{1}\u{1}",
        ] {
            guard case .loggedIn(let bearer) = try step(text) else { throw Unexpected() }
            #expect(bearer.name == "alice")
        }
        #expect(throws: LoginRefusal.anotherIdentity) { try step("n,a=bob,\u{1}auth=Bearer \(token)\u{1}\u{1}") }
        for text in [
            "", "n,,", "n,\u{1}auth=Bearer x\u{1}\u{1}", "n,,\u{1}auth=Basic x\u{1}\u{1}", "n,,\u{1}\u{1}",
            "y,,\u{1}auth=Bearer x\u{1}\u{1}",
        ] {
            #expect(throws: LoginRefusal.wrongCredentials("OAUTHBEARER"), "\(text)") { try step(text) }
        }
        var server = BearerServer()
        guard case .refused(let why) = try server.take(BearerServer.message(with: "x"), tokens, at: Self.during) else { throw Unexpected() }
        #expect(String(decoding: why, as: UTF8.self) == #"{"status":"invalid_token"}"#)
        let refusal = try #require(throws: LoginRefusal.self) {
            try server.take(BearerServer.message(with: token), tokens, at: Self.during)
        }
        #expect("\(refusal)" == #"{"status":"invalid_token"}"# && refusal.cause.contains("not a signed token"))
    }

    /// Whether the sample token is accepted with a key set that has its key in this form, beside an unrelated key.
    private func verifies(x: String = "DYfDqJ5mYAKz1L2P68298B8XVjnCoEt9KUJJtalAq3Y", _ more: String = "") throws -> Bool {
        let other = #"{"kty":"OKP","crv":"Ed25519","kid":"other","x":"DYfDqJ5mYAKz1L2P68298B8XVjnCoEt9KUJJtalAq3Y"}"#
        let tokens = try tokens()
        tokens.use(try KeySet(#"{"keys":[{"kid":7},\#(other),{"kty":"OKP","crv":"Ed25519","kid":"ed","x":"\#(x)"\#(more)}]}"#))
        let token = try #require(TokenSamples.tokens["EdDSA"])
        return (try? tokens.bearer(of: token, at: Self.during)) != nil
    }

    @Test func aKeyVerifiesOnlyIfItsOperationsAllowIt() throws {
        #expect(try verifies() && verifies(#","key_ops":["sign","verify"]"#))
        for operations in [#"["encrypt"]"#, "[]", #""verify""#] { #expect(try !verifies(#","key_ops":\#(operations)"#), "\(operations)") }
    }

    @Test func aKeyMayBePaddedButATokenMayNot() throws {
        #expect(try verifies(x: "DYfDqJ5mYAKz1L2P68298B8XVjnCoEt9KUJJtalAq3Y="))
        #expect(Base64URL.decode("+/8=") == [0xFB, 0xFF])
        #expect(try refusal(of: try #require(TokenSamples.tokens["EdDSA"]) + "==") != nil)
    }

    @Test func namesInATokenAreComparedByBytes() throws {
        #expect(" \talice\n".trimmedAsInJava == "alice" && "alice\u{A0}".trimmedAsInJava == "alice\u{A0}")
        #expect(!"\u{212A}afka".isSameText(as: "Kafka"))
    }
}
