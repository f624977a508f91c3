import Environment
import Foundation
import KafkaRecords
import NIOCore
import TestTraits
import Testing

@testable import Simulator

/// Share groups with few other clients, so that many seeds are cheap.
@Suite(.slow) struct ShareSimulationTests {
    static let marks: Set<Coverage> = [
        .retryAwaited, .keyWaitedForRetry, .deadLetterWritten, .redeliveredByNewLeader, .lateAcknowledgementRejected,
        .keyOrderAfterRedrive, .keyOrderAfterReset, .backlogStored,
    ]

    /// Seeds 1 to 12 and two with an operator, or `MARTLET_SEEDS=A..B`.
    @Test func everyRecordIsAcceptedOrHasOneDeadLetter() {
        let isChosen = ProcessInfo.processInfo.environment["MARTLET_SEEDS"] != nil
        let reached = (isChosen ? SimulationTests.seeds : Array(1...12) + [100_000, 100_001]).flatMap { check(seed: $0) }
        if !isChosen { #expect(Self.marks.subtracting(reached).isEmpty) }
    }

    private func check(seed: UInt64) -> [Coverage] {
        let world = SimulatedWorld(seed: seed) { profile in
            profile.resize(to: 3)
            (profile.producers, profile.consumers, profile.wireClients, profile.producePause) = (1, 0, 0, .milliseconds(500))
            (profile.traffic, profile.edgeCases, profile.hasBitRot) = (.none, [], false)
            SickDisks.adjust(&profile, isOn: false)
            profile.limits.groups.shards = 2
            profile.traffic.groups = GroupTraffic(groups: 0, committers: 0, keepers: 0, admins: 0)
            ShareGroupWorkload.adjust(&profile)
            if seed.isMultiple(of: 3) { profile.useSingleAddress(seed: seed / 3) }
        }
        defer { world.end() }
        #expect(throws: Never.self, "MARTLET_SEEDS=\(seed) scripts/test-module Simulator --filter OneDeadLetter") { try world.live() }
        return Array(world.coverage.keys)
    }

    @Test(arguments: [false, true]) func theCheckerFindsARecordThatOvertakesARevivedOne(isReset: Bool) throws {
        let world = SimulatedWorld(seed: 1)
        defer { world.end() }
        let history = OperatedHistory(isForwarded: false)
        for (offset, time) in [(Int64(0), Int64(10)), (1, 40)] {
            var moment = DeliveryHistory.Moment(in: .firstPartition, world)
            (moment.time, moment.orderedVersions) = (time, [1])
            let delivery = DeliveryHistory.Delivery(partition: 0, offset: offset, count: 1, requested: moment, received: moment)
            (delivery.acknowledgement, delivery.confirmed) = ((DeliveryHistory.Verdict.reject, moment), moment)
            history.workers.deliveries.append(delivery)
        }
        let records = [0, 1].map { Record(offset: $0, timestamp: 0, key: ByteBuffer(string: "k"), value: nil) }
        let revival = OperatedHistory.Revival(partition: 0, offsets: isReset ? nil : [0], sent: 20)
        history.revivals = [revival]
        try history.verify(records, of: 0) { _ in }
        revival.confirmed = 30
        let failure = #expect(throws: SimulationFailure.self) { try history.verify(records, of: 0) { _ in } }
        #expect(failure?.description.contains("overtook") == true)
    }

    @Test(arguments: [
        "neither accepted", "2 dead letters", "too early", "after its acknowledgement", "two workers", "before it was due", "overtook",
    ])
    func theCheckerFinds(_ words: String) throws {
        let world = SimulatedWorld(seed: 1)
        defer { world.end() }
        let history = DeliveryHistory(group: "g", ordersByKey: true, isForwarded: false)
        func deliver(_ offset: Int64, count: Int16 = 1, _ milliseconds: ClosedRange<Int64>, _ verdict: DeliveryHistory.Verdict) {
            var start = DeliveryHistory.Moment(in: .firstPartition, world)
            var end = start
            (start.time, end.time) = (milliseconds.lowerBound * 1_000_000, milliseconds.upperBound * 1_000_000)
            let delivery = DeliveryHistory.Delivery(partition: 0, offset: offset, count: count, requested: start, received: start)
            (delivery.acknowledgement, delivery.confirmed) = ((verdict, end), end)
            history.deliveries.append(delivery)
        }
        let headers = [("group", "g"), ("partition", "0"), ("offset", "1")].map { RecordHeader("__dlq.errors.\($0)", $1) }
        let records = [0, 1].map { Record(offset: $0, timestamp: 0, key: ByteBuffer(string: "k"), value: nil, headers: headers) }
        deliver(0, 10...20, words == "before it was due" ? .release : .accept)
        switch words {
        case "after its acknowledgement", "before it was due": deliver(0, count: 2, 30...40, .accept)
        case "two workers": deliver(0, 15...25, .accept)
        case "overtook": deliver(1, 15...25, .accept)
        case "too early": deliver(1, 30...40, .release)
        default: break
        }
        let letters = words == "2 dead letters" ? records : words == "too early" ? [records[1]] : []
        let failure = #expect(throws: SimulationFailure.self) {
            try history.verify(records, of: 0, letters: letters) { _ in }
        }
        #expect(failure?.description.contains(words) == true)
    }
}
