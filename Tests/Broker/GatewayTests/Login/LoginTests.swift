import Authentication
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures
import Testing

@Suite("On a listener that asks for a login")
struct LoginTests {
    private static let listener = ListenerName("SASL_SSL")
    private typealias Client = (connection: Connection, output: ScriptedOutput)

    private func fixture(directories: [UInt64] = [], change: (inout SaslSettings) -> Void = { _ in }) -> GatewayFixture {
        var rules = SaslSettings([.plain, .scram(.sha256)])
        rules.passwords = PlainPasswords(["alice": "alice-secret", "bob": "bob-secret"])
        change(&rules)
        let salt: [UInt8] = [1, 2, 3]
        let credential = ScramCredential(
            .sha256, saltedPassword: ScramMechanism.sha256.salted("pencil", salt: salt, iterations: 4096), salt: salt, iterations: 4096)
        return GatewayFixture(partitions: 1, logins: [Self.listener: rules]) {
            $0.replay(.setCredential(user: "carol", .sha256, credential))
            for (index, directory) in directories.enumerated() {
                $0.replay(.registerNode(NodeRecord(id: NodeID(Int32(10 + index)), directory: directory, rack: nil, endpoints: [])))
            }
        }
    }

    private func choose(_ mechanism: String, _ client: Client, _ gateway: GatewayFixture, version: Int16 = 1) throws -> ErrorCode? {
        // Newcomers are heard a few at a time.
        gateway.advance(by: .milliseconds(1))
        return try gateway.ask(
            SaslHandshakeRequest.with { $0.mechanism = mechanism }, version: version, on: client, as: SaslHandshakeResponse.self)?.errorCode
    }

    private func prove(_ token: [UInt8], _ client: Client, _ gateway: GatewayFixture) throws -> SaslAuthenticateResponse? {
        try gateway.ask(
            SaslAuthenticateRequest.with { $0.authBytes = ByteBuffer(bytes: token) }, version: 2, on: client,
            as: SaslAuthenticateResponse.self)
    }

    private func plain(_ user: String, _ password: String) -> [UInt8] { Array("\0\(user)\0\(password)".utf8) }

    private func isServed(_ client: Client, _ gateway: GatewayFixture) throws -> Bool {
        try gateway.ask(MetadataRequest(), version: 9, on: client, as: MetadataResponse.self) != nil
    }

    @Test func onlyApiVersionsIsServedBeforeAuthentication() throws {
        let gateway = fixture()
        let early = gateway.connect(through: Self.listener)
        #expect(try !isServed(early, gateway) && !early.connection.isOpen)
        let client = gateway.connect(through: Self.listener)
        #expect(try gateway.ask(ApiVersionsRequest(), version: 0, on: client, as: ApiVersionsResponse.self)?.errorCode == ErrorCode.none)
        #expect(try choose("PLAIN", client, gateway) == ErrorCode.none)
        #expect(try prove(plain("alice", "alice-secret"), client, gateway)?.errorCode == ErrorCode.none)
        #expect(client.connection.principal == Principal(name: "alice"))
        #expect(try isServed(client, gateway))
        // No second one.
        #expect(try choose("PLAIN", client, gateway) == .illegalSaslState)
        #expect(try prove(plain("bob", "bob-secret"), client, gateway)?.errorCode == .illegalSaslState)
        #expect(try isServed(client, gateway) && client.connection.principal == Principal(name: "alice"))
        // Elsewhere nobody is asked.
        #expect(try isServed(gateway.connect(), gateway))
    }

    /// A thousand that come at once delay nobody who is there already by more than a few of them.
    @Test func newcomersAreHeardAFewAtATime() throws {
        let gateway = fixture()
        let member = gateway.connect()
        let newcomers = (0..<40).map { _ in gateway.connect(through: Self.listener) }
        for newcomer in newcomers { try gateway.receive(ApiVersionsRequest(), version: 0, on: newcomer.connection) }
        func answered() -> Int { newcomers.count { $0.output.sent.readableBytes > 0 } }
        let core = gateway.cores[0]
        for turn in 1...10 {
            try gateway.receive(ApiVersionsRequest(), version: 0, on: member.connection)
            core.beginTurn(at: gateway.environment.clock.now)
            let next = core.endTurn(at: gateway.environment.clock.now)
            #expect(try gateway.answers(member.output, version: 0, as: ApiVersionsResponse.self).count == 1)
            #expect(answered() == 4 * turn)
            guard turn < 10 else { break }
            // The next few have their turn whether anything else happens or not.
            let soon = try #require(next)
            #expect(soon > gateway.environment.clock.now && soon <= gateway.environment.clock.now + .milliseconds(1))
            gateway.environment.time.withLock { $0 = soon }
        }
    }

    @Test func aWrongPasswordCostsTheClientTime() throws {
        let gateway = fixture()
        let client = gateway.connect(through: Self.listener)
        #expect(try choose("PLAIN", client, gateway) == ErrorCode.none)
        #expect(try prove(plain("alice", "guess"), client, gateway) == nil)
        // It is not heard meanwhile: neither a better guess nor anything else.
        try gateway.send(MetadataRequest(), version: 9, on: client.connection)
        #expect(client.connection.isOpen && client.connection.principal == .anonymous)
        gateway.advance(by: .milliseconds(100))
        let responses = try gateway.answers(client.output, version: 2, as: SaslAuthenticateResponse.self)
        #expect(responses.map(\.errorCode) == [.saslAuthenticationFailed])
        #expect(responses.first?.errorMessage == "Authentication failed: Invalid username or password")
        #expect(!client.connection.isOpen)
    }

    @Test func scramNeedsThePasswordThatTheClusterKnows() throws {
        let gateway = fixture()
        // Who does not exist is asked for a proof like everybody else.
        for (user, password, isRight) in [("carol", "pencil", true), ("carol", "pen", false), ("nobody", "pencil", false)] {
            let client = gateway.connect(through: Self.listener)
            #expect(try choose("SCRAM-SHA-256", client, gateway) == ErrorCode.none)
            var scram = ScramClient(.sha256, user: user, password: password)
            let asked = try #require(try prove(scram.first, client, gateway))
            let proof = scram.prove(to: Array(asked.authBytes.readableBytesView))
            let response = try prove(try #require(proof), client, gateway)
            #expect(response.map { scram.isProven(by: Array($0.authBytes.readableBytesView)) } ?? false == isRight)
            #expect(client.connection.principal == (isRight ? Principal(name: "carol") : .anonymous))
        }
    }

    @Test func aProvidersTokenIsRefusedInTwoSteps() throws {
        let gateway = fixture {
            $0.mechanisms.append(.oauthBearer)
            $0.tokens = ProviderTokens(.init())
        }
        let client = gateway.connect(through: Self.listener)
        #expect(try choose("OAUTHBEARER", client, gateway) == ErrorCode.none)
        let reported = try #require(try prove(BearerServer.message(with: "none"), client, gateway))
        #expect(reported.errorCode == .none && String(buffer: reported.authBytes) == #"{"status":"invalid_token"}"#)
        #expect(try prove(BearerServer.acknowledgement, client, gateway) == nil && client.connection.principal == .anonymous)
        gateway.advance(by: .milliseconds(100))
        let responses = try gateway.answers(client.output, version: 2, as: SaslAuthenticateResponse.self)
        #expect(responses.map(\.errorCode) == [.saslAuthenticationFailed] && !client.connection.isOpen)
        #expect(responses.first?.errorMessage == #"{"status":"invalid_token"}"#)
    }

    @Test func anotherMechanismIsRejectedAndReported() throws {
        let gateway = fixture()
        for name in ["SCRAM-SHA-512", "GSSAPI", "plain", ""] {
            let client = gateway.connect(through: Self.listener)
            #expect(try choose(name, client, gateway) == .unsupportedSaslMechanism)
            #expect(!client.connection.isOpen)
        }
    }

    @Test func aSessionExpiresAndTheSameUserReauthenticates() throws {
        let gateway = fixture { $0.sessionMax = .seconds(4) }
        let client = gateway.connect(through: Self.listener)
        for _ in 0..<3 {
            #expect(try choose("PLAIN", client, gateway) == ErrorCode.none)
            #expect(try prove(plain("alice", "alice-secret"), client, gateway)?.sessionLifetimeMs == 4000)
            gateway.advance(by: .seconds(3))
            #expect(try isServed(client, gateway))
        }
        gateway.advance(by: .seconds(1))
        #expect(try !isServed(client, gateway) && !client.connection.isOpen)
        let other = gateway.connect(through: Self.listener)
        for (user, name) in [("alice", "alice"), ("bob", "alice")] {
            #expect(try choose("PLAIN", other, gateway) == ErrorCode.none)
            _ = try prove(plain(user, "\(user)-secret"), other, gateway)
            #expect(other.connection.principal == Principal(name: name))
        }
        gateway.advance(by: .seconds(1))
        #expect(!other.connection.isOpen)
    }

    /// As clients did before Kafka 1.0.
    @Test func tokensMayComeWithoutRequestsAroundThem() throws {
        let gateway = fixture()
        for (password, isRight) in [("alice-secret", true), ("guess", false)] {
            let client = gateway.connect(through: Self.listener)
            #expect(try choose("PLAIN", client, gateway, version: 0) == ErrorCode.none)
            let token = plain("alice", password)
            var frame = ByteBuffer(integer: Int32(token.count))
            frame.writeBytes(token)
            client.connection.received(frame, at: gateway.environment.clock.now)
            gateway.settle()
            gateway.advance(by: .milliseconds(100))
            #expect(client.connection.isOpen == isRight)
            guard isRight else { continue }
            #expect(client.output.takeFrame()?.readableBytes == 0)
            #expect(try isServed(client, gateway))
        }
    }

    @Test func anUnauthenticatedConnectionIsClosedSoon() throws {
        let gateway = fixture { $0.frameBytesMax = 1000 }
        let silent = gateway.connect(through: Self.listener)
        let loggedIn = gateway.connect(through: Self.listener)
        #expect(try choose("PLAIN", loggedIn, gateway) == ErrorCode.none)
        #expect(try prove(plain("alice", "alice-secret"), loggedIn, gateway) != nil)
        let large = gateway.connect(through: Self.listener)
        large.connection.received(ByteBuffer(integer: Int32(1001)), at: gateway.environment.clock.now)
        gateway.settle()
        #expect(!large.connection.isOpen)
        for _ in 0..<3 { gateway.advance(by: .seconds(10)) }
        #expect(!silent.connection.isOpen && loggedIn.connection.isOpen)
    }

    @Test func onlyAHandshakeIsAcceptedAfterTheSessionHasExpired() throws {
        let gateway = fixture { $0.sessionMax = .seconds(4) }
        let clients = (0..<4).map { _ in gateway.connect(through: Self.listener) }
        for client in clients {
            #expect(try choose("PLAIN", client, gateway) == ErrorCode.none)
            #expect(try prove(plain("alice", "alice-secret"), client, gateway)?.errorCode == ErrorCode.none)
            #expect(try gateway.ask(ApiVersionsRequest(), version: 0, on: client, as: ApiVersionsResponse.self) != nil)
        }
        gateway.advance(by: .seconds(4))
        #expect(try gateway.ask(ApiVersionsRequest(), version: 0, on: clients[0], as: ApiVersionsResponse.self) == nil)
        #expect(try prove(plain("alice", "alice-secret"), clients[1], gateway) == nil)
        // ApiVersions v99, which the connection would answer itself.
        clients[2].connection.received(
            ByteBuffer(bytes: [0, 0, 0, 11, 0, 18, 0, 99, 0, 0, 0, 1, 255, 255, 0]), at: gateway.environment.clock.now)
        gateway.settle()
        #expect(clients[2].output.takeFrame() == nil)
        #expect(clients.map(\.connection.isOpen) == [false, false, false, true])
        #expect(try choose("PLAIN", clients[3], gateway) == ErrorCode.none)
        #expect(try prove(plain("alice", "alice-secret"), clients[3], gateway)?.errorCode == ErrorCode.none)
        #expect(try isServed(clients[3], gateway))
    }

    @Test func anUnknownUsersSaltIsStableAndDoesNotFollowFromTheClusterID() throws {
        func salt(_ user: String, directories: [UInt64]) throws -> Substring {
            let gateway = fixture(directories: directories)
            let client = gateway.connect(through: Self.listener)
            #expect(try choose("SCRAM-SHA-256", client, gateway) == ErrorCode.none)
            let first = try #require(try prove(Array("n,,n=\(user),r=abc".utf8), client, gateway))
            return String(buffer: first.authBytes).split(separator: ",")[1]
        }
        let known = try salt("nobody", directories: [5])
        #expect(try salt("nobody", directories: [5]) == known && salt("other", directories: [5]) != known)
        // The same cluster id.
        #expect(try salt("nobody", directories: [6]) != known)
    }

    @Test func theCountOfFailuresIsLoggedAfterAMinute() throws {
        let gateway = fixture()
        for _ in 0..<5 {
            let client = gateway.connect(through: Self.listener)
            #expect(try choose("PLAIN", client, gateway) == ErrorCode.none)
            _ = try prove(plain("alice", "guess"), client, gateway)
        }
        gateway.advance(by: .seconds(60))
        #expect(gateway.environment.lines.contains("4 more failed authentications from 198.51.100.7 in the last minute"))
    }
}
