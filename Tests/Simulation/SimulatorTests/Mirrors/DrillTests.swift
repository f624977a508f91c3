import KafkaRecords
import NIOCore
import Testing

@testable import Simulator

@Suite struct DrillTests {
    /// The last two digits of a seed, and what its run must reach whatever its random choices are.
    private static let drills: [(UInt64, [DrillCoverage])] = [
        (4, [.onlyReplicaRecovered, .archiveReclaimed, .clusterRestored, .recordOfRecentSchemaRestored]),
        (5, [.majorityRecovered, .schemaLost, .namedTopicsRestored]),
        (41, [.diskRolledBack, .majorityRecovered, .schemaLost, .consumerWentBack, .standbyStoppedAtLoss]),
    ]

    @Test(arguments: drills)
    func schemasAndGroupsSurviveRecoveriesRestoresAndAPromotion(digits: UInt64, marks: [DrillCoverage]) {
        let seed = MirrorScenario.firstDrillSeed + digits
        do throws(Simulation.Failed) {
            let coverage = try MirrorSimulation(seed: seed).run().coverage
            let missing = (marks + [.deadLetterDecoded, .standbyPromoted]).filter { coverage[.drill($0)] == nil }
            #expect(missing.isEmpty)
        } catch {
            Issue.record("\(error.failure)\nmartlet simulate --mirror --seeds \(seed) --trace")
        }
    }
}

/// Each law of a drill fails when it is broken, and an accepted loss excuses nothing else.
@Suite struct DrillLedgerTests {
    private let ledger = DrillLedger()
    private let orders = DrillNames.orders

    private func record(_ label: String = "", schemaID: Int32 = 1) -> Record {
        var value = ByteBuffer()
        value.writeMultipleIntegers(UInt8(0), schemaID)
        return Record(offset: 0, timestamp: 0, key: nil, value: value, headers: [RecordHeader("label", label)])
    }

    @Test func anIDWithTwoMeaningsFails() throws {
        let schema = ledger.makeSchema()
        try ledger.note(schema, as: 1)
        try ledger.note(schema, as: 1)
        #expect(throws: SimulationFailure.self) { try ledger.note(ledger.makeSchema(), as: 1) }
    }

    @Test func aSchemaMayBeMissingOnlyIfNoSurvivingDiskHadIt() throws {
        let (secured, surviving, lost) = (1, 2, 3)
        try ledger.note(ledger.makeSchema(), as: secured)
        ledger.secure([:])
        for id in [surviving, lost] { try ledger.note(ledger.makeSchema(), as: id) }
        let stored = Record(offset: 0, timestamp: 0, key: nil, value: ledger.schemas[surviving].map { ByteBuffer(string: $0) }, headers: [])
        ledger.acceptLossOfSchemas(except: [stored])
        for id in [secured, surviving] {
            let records = [record(schemaID: Int32(id))]
            #expect(throws: SimulationFailure.self) { try ledger.checkSchemas(of: records, in: orders, readable: []) }
        }
        #expect(try ledger.checkSchemas(of: [record(schemaID: Int32(lost))], in: orders, readable: []))
    }

    @Test func aRecordFromAfterADisasterMustBeThereAndReachEveryGroup() throws {
        ledger.beginEra()
        ledger.acknowledge("before", in: orders, sentIn: 0)
        ledger.acknowledge("after", in: orders, sentIn: 1)
        #expect(throws: SimulationFailure.self) { try ledger.checkPresence(of: [], in: orders) }
        try ledger.checkPresence(of: [record("after")], in: orders)
        for group in [DrillNames.shareGroup, DrillNames.consumerGroup] {
            #expect(ledger.undelivered?.hasSuffix(group) == true)
            ledger.deliver([record("after")], of: orders, to: group)
        }
        #expect(ledger.undelivered == nil)
    }
}
