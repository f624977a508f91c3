import Authorization
import ClusterMetadata
import Environment
import KafkaProtocol
import Quotas
import Replication
import Testing

/// Rules, quotas and tokens: what can be made of them.
struct UserOperationTests {
    private static func image() -> MetadataImage {
        var image = MetadataImage()
        image.replay(.raiseFeatureLevel(FeatureLevel.known.upperBound))
        return image
    }

    private static func rule(_ change: (inout RequestedAcl) -> Void = { _ in }) -> RequestedAcl {
        var rule = RequestedAcl(
            resourceType: 2, resourceName: "orders", patternType: 3, principal: "User:alice", host: "*", operation: 3, permission: 3)
        change(&rule)
        return rule
    }

    @Test func rulesAreMadeOnceAndGoByFilter() throws {
        var image = Self.image()
        let made = image.createRules([Self.rule(), Self.rule(), Self.rule { $0.patternType = 4 }])
        #expect(made.value.allSatisfy { $0 == nil })
        made.commands.forEach { image.replay($0) }
        #expect(image.acls.count == 2)
        #expect(image.createRules([Self.rule()]).commands.isEmpty)
        var filter = RuleFilter()
        (filter.name, filter.names) = (Name("orders"), .prefixed)
        let removed = image.deleteRules([filter, filter])
        #expect(removed.value.map(\.count) == [1, 1])
        removed.commands.forEach { image.replay($0) }
        #expect(image.acls.inOrder.map(\.resource.isPrefix) == [false])
    }

    @Test func aRuleThatSaysNothingIsRefusedByItself() {
        let wrong: [RequestedAcl] = [
            Self.rule { $0.resourceType = 1 }, Self.rule { $0.patternType = 2 }, Self.rule { $0.operation = 99 },
            Self.rule { $0.permission = 1 }, Self.rule { $0.principal = "alice" }, Self.rule { $0.resourceName = "" },
            Self.rule { ($0.resourceType, $0.resourceName) = (4, "orders") }, Self.rule { $0.host = String(repeating: "h", count: 5000) },
        ]
        let made = Self.image().createRules(wrong + [Self.rule()])
        #expect(made.value.map { $0?.kind } == wrong.map { _ in .invalidRequest } + [nil])
        #expect(made.commands.count == 1)
    }

    @Test func anInvalidCredentialChangeIsReportedBeforeItsRepetition() {
        let credential = NewCredential(salt: [1], saltedPassword: [2], iterations: 4096, keys: nil)
        let changes = [
            CredentialChange(user: "", mechanism: 1), CredentialChange(user: "alice", mechanism: 0),
            CredentialChange(user: "bob", mechanism: 1, credential: credential),
        ]
        let decision = Self.image().alterCredentials(changes + changes)
        #expect(decision.value.map { $0.refusal?.kind } == [.unacceptableCredential, .unknownMechanism, .repeatedUser])
        #expect(decision.commands.isEmpty)
    }

    @Test func quotasAreSetAndTakenBack() {
        var image = Self.image()
        let alice = QuotaEntity(user: .named(Name("alice")))
        let set = image.alterQuotas([QuotaChange(alice, ["producer_byte_rate": 5, "consumer_byte_rate": 6])], validateOnly: false)
        set.commands.forEach { image.replay($0) }
        #expect(image.quotas[alice] == [.producedBytes: 5, .fetchedBytes: 6])
        #expect(image.alterQuotas([QuotaChange(alice, ["producer_byte_rate": 5])], validateOnly: false).commands.isEmpty)
        #expect(image.alterQuotas([QuotaChange(alice, ["producer_byte_rate": 7])], validateOnly: true).commands.isEmpty)
        let outcomes = image.alterQuotas(
            [
                QuotaChange(alice, ["producer_byte_rate": 0]), QuotaChange(alice, ["connection_creation_rate": 5]),
                QuotaChange(alice, ["no_such": nil]), QuotaChange(QuotaEntity(address: .default), ["producer_byte_rate": 1]),
            ], validateOnly: false)
        #expect(outcomes.value.map { $0?.kind } == [.invalidRequest, .invalidRequest, nil, .invalidRequest] && outcomes.commands.isEmpty)
        let removed = image.alterQuotas(
            [QuotaChange(alice, ["producer_byte_rate": nil, "consumer_byte_rate": nil])], validateOnly: false)
        removed.commands.forEach { image.replay($0) }
        #expect(image.quotas.isEmpty)
    }

    private static func token(_ id: String, issued: Int64 = 0) -> DelegationToken {
        func time(_ milliseconds: Int64) -> WallTime { WallTime(milliseconds: milliseconds) }
        return DelegationToken(
            id: id, owner: Name("User:alice"), requester: Name("User:root"), renewers: [Name("User:bob")], issued: time(issued),
            expires: time(issued + 100), expiresAtLatest: time(issued + 1000), fingerprint: Array(id.utf8), credentials: [:])
    }

    @Test func aTokenLastsAsLongAsItsRenewersChoose() throws {
        var image = Self.image()
        for command in image.createToken(Self.token("a")).commands { image.replay(command) }
        func change(_ who: String, at now: Int64, to end: Int64?, _ id: String = "a") -> Result<Int64, OperationError> {
            let decision = image.changeToken(
                Array(id.utf8), by: Name(who), at: WallTime(milliseconds: now), to: end.map { WallTime(milliseconds: $0) })
            for command in decision.commands { image.replay(command) }
            return decision.value.map(\.milliseconds)
        }
        #expect(change("User:bob", at: 50, to: 200) == .success(200))
        #expect(change("User:alice", at: 150, to: 5000) == .success(1000))
        #expect(change("User:carol", at: 150, to: 5000) == .failure(OperationError(.foreignToken)))
        #expect(change("User:alice", at: 150, to: 5000, "b") == .failure(OperationError(.unknownToken)))
        #expect(change("User:alice", at: 1001, to: 5000) == .failure(OperationError(.expiredToken)))
        // What has expired goes with the next one that is made.
        for command in image.createToken(Self.token("b", issued: 2000)).commands { image.replay(command) }
        #expect(image.tokens.names == ["b"])
        #expect(change("User:root", at: 2001, to: nil, "b") == .success(2001))
        #expect(image.tokens.isEmpty)
    }

    @Test func aClockThatIsBehindShortensNoToken() {
        var image = Self.image()
        for command in image.createToken(Self.token("a", issued: 5000)).commands { image.replay(command) }
        let renewed = image.changeToken(
            Array("a".utf8), by: Name("User:bob"), at: WallTime(milliseconds: 10), to: WallTime(milliseconds: 110), mayShorten: false)
        #expect(renewed.value == .success(WallTime(milliseconds: 5100)))

        for command in image.createToken(Self.token("b", issued: 10)).commands { image.replay(command) }
        var corrections = ClockCorrections()
        corrections.add(.init(first: 0, last: 20, lag: 5000))
        for command in image.createToken(Self.token("c", issued: 5050), corrections: corrections).commands { image.replay(command) }
        #expect(image.tokens["b"]?.corrected(by: corrections).expires == WallTime(milliseconds: 5110))

        let now = WallTime(milliseconds: 5060)
        let expired = image.changeToken(Array("b".utf8), by: Name("User:bob"), at: now, to: now, corrections: corrections)
        for command in expired.commands { image.replay(command) }
        #expect(image.tokens["b"]?.corrected(by: corrections).expires == now && image.tokens["b"]?.issued.milliseconds == 10)
    }

    @Test func anExpiredTokenCanBeDeleted() {
        var image = Self.image()
        for command in image.createToken(Self.token("a")).commands { image.replay(command) }
        let late = WallTime(milliseconds: 5000)
        #expect(image.changeToken(Array("a".utf8), by: Name("User:carol"), at: late, to: nil).commands.isEmpty)
        for command in image.changeToken(Array("a".utf8), by: Name("User:bob"), at: late, to: nil).commands { image.replay(command) }
        #expect(image.tokens.isEmpty)
    }

    @Test func aTokenIsLimitedInSize() {
        func refusal(_ renewers: [String]) -> OperationError.Kind? {
            var token = Self.token("a")
            token.renewers = renewers.map { Name($0) }
            return Self.image().createToken(token).value?.kind
        }
        #expect(refusal(Array(repeating: "User:yarn", count: 100)) == nil)
        #expect(refusal(Array(repeating: "User:yarn", count: 101)) == .limitExceeded)
        #expect(refusal([String(repeating: "r", count: 4096)]) == .limitExceeded)
    }

    @Test func oneUserCannotTakeAllTokens() {
        var image = Self.image()
        for number in 1..<MetadataImage.tokensMax / 2 { image.replay(.setToken(id: "\(number)", Self.token("\(number)"))) }
        for command in image.createToken(Self.token("last")).commands { image.replay(command) }
        #expect(image.tokens.count == 5000)
        var token = Self.token("more")
        token.owner = Name("User:another")
        #expect(image.createToken(token).value?.kind == .limitExceeded)
        token.requester = Name("User:bob")
        #expect(image.createToken(token).value == nil)
        #expect(image.createToken(Self.token("later", issued: 101)).value == nil, "expired tokens do not count")
    }
}
