import Environment
import KafkaProtocol
import Testing

@testable import Quotas

@Suite("What clients have used")
struct QuotaMeterTests {
    private static func limit(_ value: Double, of user: String = "alice") -> QuotaLimit {
        QuotaLimit(.producedBytes, value, of: QuotaEntity(user: .named(Name(user))))
    }

    /// The law that clients rely on: who rests as told uses its quota, neither more nor less, once what it had saved is gone.
    @Test(arguments: 0..<20) func aClientThatObeysTheThrottleGetsItsQuota(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        let (meter, limit) = (QuotaMeter(), Self.limit(1000))
        var now = Instant.origin
        var uses: [(at: Instant, amount: Double)] = []
        while now < .origin + .seconds(100) {
            let amount = Double(Int.random(in: 1...3000, using: &random))
            uses.append((now, amount))
            now = now + meter.charge(amount, to: limit, at: now)
        }
        let used = uses.filter { $0.at >= .origin + .seconds(20) }.reduce(0) { $0 + $1.amount }
        #expect(abs(used - 80_000) <= 6000, "seed \(seed): \(used)")
        let first = uses.prefix { $0.at == .origin }.reduce(0) { $0 + $1.amount }
        #expect((10_000...13_000).contains(first), "seed \(seed): \(first)")
    }

    @Test func aRejectedChargeUsesNoQuota() {
        let (meter, limit) = (QuotaMeter(), Self.limit(1000))
        let now = Instant.origin
        #expect(meter.take(6000, of: limit, ifSaved: .seconds(6), at: now) == nil)
        #expect(meter.take(6000, of: limit, ifSaved: .seconds(6), at: now) == .seconds(2))
        #expect(meter.take(6000, of: limit, ifSaved: .seconds(6), at: now + .seconds(1)) == .seconds(1))
        #expect(meter.take(6000, of: limit, ifSaved: .seconds(6), at: now + .seconds(2)) == nil)
        #expect(meter.owed(to: limit, at: now + .seconds(2)) == .zero)
        #expect(meter.charge(3000, to: limit, at: now + .seconds(2)) == .seconds(3))
        #expect(meter.charge(1, to: Self.limit(1000, of: "bob"), at: now) == .zero)
    }

    /// Its connections rest side by side.
    @Test func throttledAccountsAreReported() {
        let (meter, limit) = (QuotaMeter(saved: .seconds(2)), Self.limit(1000))
        let now = Instant.origin
        #expect(meter.charge(2000, to: limit, at: now) == .zero && meter.rests.isEmpty)
        #expect(meter.charge(3000, to: limit, at: now) == .seconds(3))
        #expect(meter.charge(1000, to: limit, at: now + .seconds(1)) == .seconds(3))
        #expect(meter.take(500, of: limit, ifSaved: .zero, at: now + .seconds(2)) == .seconds(2))
        #expect(meter.charge(1000, to: Self.limit(1000, of: "bob"), at: now) == .zero)
        #expect(meter.rests.map(\.time) == [.seconds(4)] && meter.rests.first?.entity.user == .named(Name("alice")))
    }

    @Test func aRaisedQuotaShortensTheDebtAndALoweredOneDoesNotLengthenIt() {
        let meter = QuotaMeter()
        #expect(meter.charge(501_000, to: Self.limit(100), at: .origin) == .seconds(5000))
        #expect(meter.owed(to: Self.limit(100_000), at: .origin) == .seconds(5))
        #expect(meter.owed(to: Self.limit(1), at: .origin) == .seconds(5))
    }

    @Test func removingAQuotaCancelsOnlyItsDebts() throws {
        let (meter, alice, others) = (QuotaMeter(), QuotaEntity(user: .named(Name("alice"))), QuotaEntity(user: .default))
        var table = QuotaTable()
        (table[alice], table[others]) = ([.producedBytes: 100], [.producedBytes: 100])
        let limits = ["alice", "bob"].compactMap { table.limit(.producedBytes, user: Name($0), clientID: Name("c")) }
        for limit in limits { _ = meter.charge(2000, to: limit, at: .origin) }
        table[alice] = [:]
        meter.adopt(table, version: 1, at: .origin)
        #expect(limits.map { meter.owed(to: $0, at: .origin) } == [.zero, .seconds(10)])
    }

    @Test func aFullMeterStillThrottlesAndKeepsUsersApart() throws {
        let meter = QuotaMeter(accountsMax: 10)
        var table = QuotaTable()
        table[QuotaEntity(user: .default, clientID: .default)] = [.producedBytes: 100]
        func charge(_ amount: Double, _ user: String, _ clientID: String) throws -> Duration {
            meter.charge(amount, to: try #require(table.limit(.producedBytes, user: Name(user), clientID: Name(clientID))), at: .origin)
        }
        for number in 0..<100 { #expect(try charge(2000, "mallory", "\(number)" + String(repeating: "x", count: 30_000)) > .zero) }
        #expect(meter.payerCount == 11)
        #expect(meter.rests.allSatisfy { $0.entity.clientID?.name?.text.utf8.count ?? 0 <= 256 })
        #expect(try charge(10, "alice", "c") == .zero)
    }

    /// Names are the clients': a node must not remember all of them.
    @Test func anAccountWithItsFullBurstIsForgotten() {
        let meter = QuotaMeter()
        for number in 0..<100_000 {
            _ = meter.charge(1, to: Self.limit(1000, of: "\(number)"), at: .origin + .milliseconds(Int64(number)))
        }
        #expect(meter.payerCount <= 20_000)
    }
}
