import Environment
import KafkaProtocol
import Testing

@testable import Gateway

@Suite struct RecentListingsTests {
    private let listings = RecentListings()
    private let move = Instant.origin + .seconds(60)

    private func note(on serial: Int, second: Int) {
        listings.note(.listGroups, from: "a", on: ConnectionID(core: 0, serial: UInt64(serial)), at: Instant.origin + .seconds(second))
    }

    @Test func aClientLacksAShardUntilItsOwnConnectionListsAgain() {
        note(on: 0, second: 1)
        note(on: 1, second: 59)
        note(on: 2, second: 61)
        #expect(listings.mayPrecede(move, .listGroups, from: "a"))
        #expect(!listings.mayPrecede(move, .listGroups, from: "b") && !listings.mayPrecede(move, .listTransactions, from: "a"))
        note(on: 1, second: 61)
        #expect(!listings.mayPrecede(move, .listGroups, from: "a"))
    }

    @Test func anyClientMayBeAmongTheForgottenOnes() {
        for serial in 0...RecentListings.countMax { note(on: serial, second: 61) }
        #expect(listings.mayPrecede(move, .listGroups, from: "b"))
    }
}
