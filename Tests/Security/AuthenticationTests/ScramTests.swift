import Environment
import Testing

@testable import Authentication

@Suite("A login by SCRAM")
struct ScramTests {
    /// The talk in RFC 7677, section 3.
    @Test func goesAsInTheStandard() throws {
        let salt = try #require(ScramMessage.bytes(base64: "W22ZaJ0SNY7soEsUEjb6gQ=="))
        let salted = ScramMechanism.sha256.salted("pencil", salt: salt, iterations: 4096)
        let credential = ScramCredential(.sha256, saltedPassword: salted, salt: salt, iterations: 4096)
        var client = ScramClient(.sha256, user: "user", password: "pencil", nonce: "rOprNGfwEbeRWgbNEkqO")
        var server = ScramServer(.sha256)
        #expect(client.first == Array("n,,n=user,r=rOprNGfwEbeRWgbNEkqO".utf8))
        guard
            case .answer(let asked) = try server.take(
                client.first, nonce: "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0", credential: { _ in credential })
        else { throw Unexpected() }
        #expect(
            String(decoding: asked, as: UTF8.self)
                == "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096")
        let response = client.prove(to: asked)
        let proof = try #require(response)
        #expect(
            String(decoding: proof, as: UTF8.self)
                == "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=")
        guard case .loggedIn("user", let last) = try server.take(proof, nonce: "", credential: { _ in nil }) else { throw Unexpected() }
        #expect(String(decoding: last, as: UTF8.self) == "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=")
        #expect(client.isProven(by: last))
        #expect(!client.isProven(by: Array("v=AAAA".utf8)))
    }

    /// Connections of one client share what its password was salted to, until the server asks for something else.
    @Test func remembersWhatItsPasswordWasSaltedTo() {
        let remembered = SaltedPassword()
        for (salt, iterations, password) in [
            ("AAAA", 4096, "a"), ("AAAA", 4096, "a"), ("BBBB", 4096, "a"), ("BBBB", 8192, "a"), ("BBBB", 8192, "b"),
        ] {
            let asked = Array("r=nonceX,s=\(salt),i=\(iterations)".utf8)
            var sharing = ScramClient(.sha512, user: "u", password: password, remembered: remembered, nonce: "nonce")
            var alone = ScramClient(.sha512, user: "u", password: password, nonce: "nonce")
            let proof = sharing.prove(to: asked)
            #expect(proof != nil && proof == alone.prove(to: asked))
        }
    }

    private struct Unexpected: Error {}

    private func login(
        _ mechanism: ScramMechanism, as user: String, _ password: String, known: [String: ScramCredential],
        changing change: ([UInt8]) -> [UInt8] = { $0 }
    ) throws(LoginRefusal) -> String? {
        var client = ScramClient(mechanism, user: user, password: password, nonce: "abc")
        var server = ScramServer(mechanism)
        guard case .answer(let asked) = try server.take(client.first, nonce: "def", credential: { known[$0] }),
            let proof = client.prove(to: asked),
            case .loggedIn(let name, let last) = try server.take(change(proof), nonce: "", credential: { known[$0] })
        else { return nil }
        return client.isProven(by: last) ? name : nil
    }

    private func credential(_ mechanism: ScramMechanism, _ password: String) -> ScramCredential {
        let salt: [UInt8] = [1, 2, 3]
        return ScramCredential(
            mechanism, saltedPassword: mechanism.salted(password, salt: salt, iterations: 4096), salt: salt, iterations: 4096)
    }

    @Test(arguments: ScramMechanism.allCases)
    func needsTheRightPassword(_ mechanism: ScramMechanism) throws {
        let known = [
            "alice": credential(mechanism, "secret"), "a=b,c": credential(mechanism, "secret"), "grün 🐦": credential(mechanism, "päss"),
            ",\u{301}=\u{301}": credential(mechanism, "secret"),
        ]
        for (user, password) in [("alice", "secret"), ("a=b,c", "secret"), ("grün 🐦", "päss"), (",\u{301}=\u{301}", "secret")] {
            #expect(try login(mechanism, as: user, password, known: known) == user)
        }
        for (user, password) in [("alice", "Secret"), ("alice", ""), ("bob", "secret"), ("Alice", "secret")] {
            #expect(throws: LoginRefusal.wrongCredentials(mechanism.name)) { try login(mechanism, as: user, password, known: known) }
        }
    }

    /// Whatever byte of the proof is changed, it proves nothing any more.
    @Test func takesNoChangedProof() {
        let known = ["alice": credential(.sha256, "secret")]
        for place in 0..<52 {
            #expect(throws: LoginRefusal.self) {
                try login(.sha256, as: "alice", "secret", known: known) { proof in
                    var changed = proof
                    changed[changed.count - 1 - place] ^= 1
                    return changed
                }
            }
        }
    }

    /// As librdkafka before 2.6.1 does, its own part may stand there twice. Nothing else may.
    @Test func takesItsNonceAlone() throws {
        let mechanism = ScramMechanism.sha256
        let known = credential(mechanism, "secret")
        let clientKey = mechanism.code(of: "Client Key", key: mechanism.salted("secret", salt: known.salt, iterations: known.iterations))
        for (nonce, isTaken) in [
            ("abcdef", true), ("abcabcdef", true), ("abcabcabcdef", false), ("xyzabcdef", false), ("abcabc", false), ("abc", false),
            ("def", false),
        ] {
            var server = ScramServer(mechanism)
            guard case .answer(let asked) = try server.take(Array("n,,n=alice,r=abc".utf8), nonce: "def", credential: { _ in known }) else {
                throw Unexpected()
            }
            let unproven = "c=biws,r=\(nonce)"
            let talk = "n=alice,r=abc,\(String(decoding: asked, as: UTF8.self)),\(unproven)"
            let proof = zip(clientKey, mechanism.code(of: talk, key: known.storedKey)).map { $0 ^ $1 }
            let last = Array("\(unproven),p=\(ScramMessage.base64(proof))".utf8)
            if isTaken {
                guard case .loggedIn("alice", _) = try server.take(last, nonce: "", credential: { _ in nil }) else { throw Unexpected() }
            } else {
                #expect(throws: LoginRefusal.self, "\(nonce)") { try server.take(last, nonce: "") { _ in nil } }
            }
        }
    }

    /// RFC 5802, sections 5.1 and 6.
    @Test(arguments: [
        ("n,,", "n,,", true), ("y,,", "y,,", true), ("n,a=alice,", "n,a=alice,", true), ("n,a=alice,", "n,,", true),
        ("n,,", "y,,", false), ("y,,", "n,,", false), ("n,,", "n,a=bob,", false), ("n,,", "n,,binding", false),
    ])
    func theFinalMessageRepeatsTheHeader(header: String, repeated: String, isAccepted: Bool) throws {
        let mechanism = ScramMechanism.sha256
        let known = credential(mechanism, "secret")
        let clientKey = mechanism.code(of: "Client Key", key: mechanism.salted("secret", salt: known.salt, iterations: known.iterations))
        var server = ScramServer(mechanism)
        guard case .answer(let asked) = try server.take(Array("\(header)n=alice,r=abc".utf8), nonce: "def", credential: { _ in known })
        else { throw Unexpected() }
        let unproven = "c=\(ScramMessage.base64(Array(repeated.utf8))),r=abcdef"
        let talk = "n=alice,r=abc,\(String(decoding: asked, as: UTF8.self)),\(unproven)"
        let proof = zip(clientKey, mechanism.code(of: talk, key: known.storedKey)).map { $0 ^ $1 }
        let step = try? server.take(Array("\(unproven),p=\(ScramMessage.base64(proof))".utf8), nonce: "") { _ in nil }
        #expect((step != nil) == isAccepted)
    }

    @Test func anAuthorizationIDThatOnlyLooksLikeTheUserIsRefused() {
        var server = ScramServer(.sha256)
        #expect(throws: LoginRefusal.anotherIdentity) {
            try server.take(Array("n,a=\u{212A}ate,n=Kate,r=abc".utf8), nonce: "def") { _ in nil }
        }
    }

    @Test func refusesWhatIsNoMessage() {
        let known = credential(.sha256, "secret")
        for message in [
            "", "n", "n,,", "n,,n=alice", "n,,r=abc", "n,,n=alice,r=", "x,,n=alice,r=abc", "p=tls-unique,,n=alice,r=abc", "n=alice,r=abc",
            "n,,n=al=ice,r=abc", "n,a=bob,n=alice,r=abc", "n,,n=alice,r=abc,tokenauth=true", "c=biws,r=abc,p=AAAA",
        ] {
            var server = ScramServer(.sha256)
            #expect(throws: LoginRefusal.self, "\(message)") { try server.take(Array(message.utf8), nonce: "def") { _ in known } }
            // Nor does it go on after it.
            #expect(throws: LoginRefusal.self) { try server.take(Array("n,,n=alice,r=abc".utf8), nonce: "def") { _ in known } }
        }
    }

    @Test func takesAnyBytes() {
        var random = SeededRandom(seed: 17)
        let known = credential(.sha512, "secret")
        for _ in 0..<2000 {
            let text = (0..<Int.random(in: 0...40, using: &random)).map { _ in
                "nracp=,,,biws\u{0}\u{FF}".utf8.randomElement(using: &random) ?? 0
            }
            var server = ScramServer(.sha512)
            #expect(throws: LoginRefusal.self) {
                _ = try server.take(text, nonce: "def") { $0.isEmpty ? known : nil }
            }
            var client = ScramClient(.sha512, user: "a", password: "b", nonce: "c")
            #expect(client.prove(to: text) == nil)
        }
    }

    @Test func nobodyKnowsThePasswordOfNobody() {
        let made = (0..<2).map { _ in ScramCredential.ofNobody("bob", .sha512, secret: "cluster") }
        #expect(made[0].salt == made[1].salt && made[0].salt.count == 24 && made[0].storedKey != made[1].storedKey)
        #expect(made[0].salt != ScramCredential.ofNobody("bob", .sha256, secret: "cluster").salt)
        #expect(throws: LoginRefusal.self) { try login(.sha512, as: "bob", "", known: ["bob": made[0]]) }
    }

    @Test func showsNoKeys() {
        let shown = credential(.sha256, "secret")
        #expect("\(shown)" == "4096 iterations" && String(reflecting: shown) == "4096 iterations")
        #expect(Mirror(reflecting: shown).children.count == 1)
    }
}

@Suite("A login by PLAIN")
struct PlainTests {
    private let users = PlainPasswords(["alice": "alice-secret", "bob": "b"])

    private func user(_ parts: String...) throws(LoginRefusal) -> String {
        try users.user(provenBy: Array(parts.joined(separator: "\0").utf8))
    }

    @Test func needsTheRightPassword() throws {
        #expect(try user("", "alice", "alice-secret") == "alice" && user("alice", "alice", "alice-secret") == "alice")
        #expect(throws: LoginRefusal.wrongPassword) { try user("", "alice", "b") }
        #expect(throws: LoginRefusal.wrongPassword) { try user("", "Alice", "alice-secret") }
        #expect(throws: LoginRefusal.wrongPassword) { try user("", "carol", "alice-secret") }
        #expect(throws: LoginRefusal.anotherIdentity) { try user("bob", "alice", "alice-secret") }
        #expect(throws: LoginRefusal.noUser) { try user("", "", "x") }
        #expect(throws: LoginRefusal.noPassword) { try user("", "alice", "") }
        for count in [1, 2, 4] {
            #expect(throws: LoginRefusal.partsOfPlain(count)) { try users.user(provenBy: [UInt8](repeating: 0, count: count - 1)) }
        }
    }
}
