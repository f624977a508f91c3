import KafkaProtocol
import Testing

@testable import Quotas

@Suite("Which quota counts")
struct QuotaTableTests {
    private static func part(_ name: String?) -> QuotaEntity.Part { QuotaEntity.Part(name) }

    /// Every entity that may concern alice with the program p, the one that counts first, and who shares what it allows.
    private static let inOrder: [(entity: QuotaEntity, payer: QuotaEntity)] = {
        let (alice, program, both) = (
            QuotaEntity(user: part("alice")), QuotaEntity(clientID: part("p")), QuotaEntity(user: part("alice"), clientID: part("p"))
        )
        return [
            (both, both), (QuotaEntity(user: part("alice"), clientID: .default), both), (alice, alice),
            (QuotaEntity(user: .default, clientID: part("p")), both), (QuotaEntity(user: .default, clientID: .default), both),
            (QuotaEntity(user: .default), alice), (program, program), (QuotaEntity(clientID: .default), program),
        ]
    }()

    @Test func theNarrowestCountsAndAUserComesBeforeAProgram() throws {
        for first in Self.inOrder.indices {
            var table = QuotaTable()
            for (place, item) in Self.inOrder.enumerated() where place >= first { table[item.entity] = [.producedBytes: Double(place + 1)] }
            table[QuotaEntity(user: Self.part("bob"))] = [.producedBytes: 99]
            let limit = try #require(table.limit(.producedBytes, user: Name("alice"), clientID: Name("p")))
            #expect(limit.amount(in: 1) == Double(first + 1))
            #expect(limit.payer.entity == Self.inOrder[first].payer)
            #expect(table.limit(.fetchedBytes, user: Name("alice"), clientID: Name("p")) == nil)
        }
    }

    @Test func entitiesHaveOneOrder() {
        let entities = Self.inOrder.map(\.entity) + [QuotaEntity(address: .default), QuotaEntity(address: Self.part("::1"))]
        for one in entities {
            for other in entities { #expect([one < other, one == other, other < one].filter(\.self).count == 1, "\(one) and \(other)") }
        }
        #expect(entities.shuffled().sorted() == entities.sorted())
    }

    @Test func aFilterMeansPartsAndStrictlyNoOthers() {
        var table = QuotaTable()
        for item in Self.inOrder { table[item.entity] = [.producedBytes: 1] }
        var filter = QuotaFilter()
        #expect(table.matching(filter).count == 8)
        filter.parts[.user] = .exactly(Self.part("alice"))
        #expect(table.matching(filter).count == 3)
        filter.isStrict = true
        #expect(table.matching(filter).map(\.entity) == [QuotaEntity(user: Self.part("alice"))])
        filter.parts[.clientID] = .any
        #expect(table.matching(filter).count == 2)
    }

    @Test func aValueThatIsNoneIsRefusedInKafkasWords() {
        #expect(Quota.producedBytes.objection(to: 1000) == nil && Quota.requestTime.objection(to: 0.5) == nil)
        #expect(Quota.fetchedBytes.objection(to: 0.5) == "consumer_byte_rate cannot be a fractional value.")
        #expect(Quota.connections.objection(to: 0) == "Quota connection_creation_rate must be greater than 0")
        #expect(Quota.producedBytes.objection(to: Double(Int64.max)) == nil)
        #expect(Quota.connections.objection(to: Double(Int32.max)) == nil)
        #expect(Quota.producedBytes.objection(to: 1e30) == "Proposed value for producer_byte_rate is too large for a LONG.")
        for quota in Quota.allCases {
            for value in [Double.nan, .infinity, -1] { #expect(quota.objection(to: value) != nil, "\(quota) \(value)") }
        }
    }
}
