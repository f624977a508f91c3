import KafkaRecords
import NIOCore
import TestTraits
import Testing

@testable import Simulator

@Suite(.slow) struct DrillTests {
    /// The last two digits of a seed select its disasters and faults. Some seed that ends in them must reach each mark.
    private static let drills: [(UInt64, [DrillCoverage])] = [
        (4, [.emptyRestartRefused, .offsetLowered, .archiveReclaimed, .deliveryStateRestored, .recordOfRecentSchemaRestored]),
        (5, [.majorityRecovered, .schemaLost, .namedTopicsRestored]),
        (41, [.diskRolledBack, .majorityRecovered, .schemaLost, .consumerWentBack, .standbyStoppedAtLoss]),
        (18, [.onlyReplicaRecovered, .majorityRecovered, .emptyRestartRepeated]),
    ]

    @Test(arguments: drills)
    func schemasAndGroupsSurviveRecoveriesRestoresAndAPromotion(digits: UInt64, marks: [DrillCoverage]) {
        var missing = marks + [.deadLetterDecoded, .standbyPromoted]
        for round in 0..<20 as Range<UInt64> where !missing.isEmpty {
            let seed = MirrorScenario.firstDrillSeed + 100 * round + digits
            do throws(Simulation.Failed) {
                let coverage = try MirrorSimulation(seed: seed).run().coverage
                missing.removeAll { coverage[.drill($0)] != nil }
            } catch {
                Issue.record("\(error.failure)\nmartlet simulate --mirror --seeds \(seed) --trace")
                return
            }
        }
        #expect(missing.isEmpty)
    }
}

/// Each law of a drill fails when it is broken, and an accepted loss excuses nothing else.
@Suite(.slow) struct DrillLedgerTests {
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
