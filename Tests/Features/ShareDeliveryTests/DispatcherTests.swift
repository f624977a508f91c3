import Environment
import KafkaProtocol
import NIOCore
import TestTraits
import Testing

@testable import ShareDelivery

@Suite struct DispatcherTests {
    @Test func aFetchEndsWithABatchUnlessItsLimitIsStrict() throws {
        let queue = TestQueue { $0.locksMax = 8 }
        #expect(try queue.fetch(max: 2) == [0, 1])
        #expect(try queue.fetch(max: 1, isStrict: false) == [2, 3, 4])
        #expect(try queue.fetch() == [5, 6, 7], "the locks are used up")
        try queue.acknowledge([6, 7], .accept)
        #expect(try queue.fetch() == [8, 9], "the unfinished record 0 does not stop the partition")
    }

    @Test func aMemberGetsItsGuaranteedLocksWhileAnotherHoldsAll() throws {
        let queue = TestQueue(records: 20) { $0.locksMax = 8 }
        #expect(try queue.fetch().count == 8)
        #expect(try queue.fetch(by: 2) == [8, 9])
        try queue.acknowledge([8], .renew, by: 2)
        #expect(try queue.fetch(by: 2) == [])
        try queue.acknowledge([8], .accept, by: 2)
        #expect(try queue.fetch() == [])
        #expect(try queue.fetch(by: 2) == [10])
        queue.dispatcher.release(session: 2, at: queue.time)
        #expect(try queue.fetch(by: 2) == [9, 10])
    }

    @Test func acknowledgementsCountAllOrNone() throws {
        let queue = TestQueue()
        try queue.fetch(max: 2)
        try queue.fetch(by: 2, max: 2)
        #expect(throws: AcknowledgementError.notAcquired(offset: 2)) { try queue.acknowledge([1, 2], .accept) }
        #expect(queue.description.acquired == 4)
        try queue.acknowledge([0], .reject)
        #expect(throws: AcknowledgementError.notAcquired(offset: 0)) { try queue.acknowledge([0], .accept) }
    }

    @Test func aRenewedLockOutlastsTheOthers() throws {
        let queue = TestQueue(records: 3)
        try queue.fetch()
        queue.milliseconds += 20000
        try queue.acknowledge([1], .renew)
        queue.milliseconds += 20000
        #expect(try queue.fetch(by: 2) == [0, 2])
        #expect(queue.description.unfinished.map(\.deliveryCount) == [2, 1, 2])
    }

    @Test func theBackoffDoublesUpToItsMaximumAndSurvivesFailovers() throws {
        let queue = TestQueue(records: 1) { ($0.backoff, $0.backoffMax) = (.seconds(1), .seconds(3)) }
        try queue.fetch()
        for wait: Int64 in [1000, 2000, 3000, 3000] {
            try queue.acknowledge([0], .release)
            try queue.failOver()
            queue.milliseconds += wait - 1
            #expect(try queue.fetch() == [])
            #expect(queue.description.waiting == 1)
            queue.milliseconds += wait / 5 + 2
            #expect(try queue.fetch() == [0])
        }
        try queue.acknowledge([0], .release)
        #expect(queue.description.lag == 0 && queue.description.failed == 1)
    }

    @Test func recordsThatCrashTheirWorkersComeInSmallerPortionsWithoutBackoff() throws {
        let queue = TestQueue(records: 8, batchSize: 8) { $0.backoff = .seconds(60) }
        var sizes: [Int] = []
        for _ in 0..<5 {
            sizes.append(try queue.fetch().count)
            queue.dispatcher.release(session: 1, at: queue.time)
        }
        try queue.settle()
        #expect(sizes == [8, 8, 8, 4, 1])
        #expect(queue.description.failed == 1)
    }

    @Test func recordsWithTheSameDeliveryCountComeInEqualPortions() throws {
        let queue = TestQueue(records: 8, batchSize: 8)
        for _ in 0..<3 { try queue.acknowledge(queue.fetch(), .release) }
        #expect(try queue.fetch() == [0, 1, 2, 3])
        #expect(try queue.fetch() == [4, 5, 6, 7])
    }

    @Test func aPortionGoesOnPastFinishedRecords() throws {
        let queue = TestQueue(records: 8, batchSize: 8)
        for _ in 0..<2 { try queue.acknowledge(queue.fetch(), .release) }
        try queue.fetch()
        try queue.acknowledge([1, 3], .accept)
        try queue.acknowledge([0, 2, 4, 5, 6, 7], .release)
        #expect(try queue.fetch() == [0, 2, 4, 5])
    }

    @Test(arguments: [2, 3, 5]) func aWorkerThatReleasesWholePollsLosesOnlyTheBadRecord(limit: Int) throws {
        let queue = TestQueue(records: 40, batchSize: 40) { $0.deliveryCountLimit = limit }
        for _ in 0..<100 {
            let offsets = try queue.fetch()
            try queue.acknowledge(offsets, offsets.contains(13) ? .release : .accept)
        }
        #expect(queue.dispatcher.tally.accepted == 39)
        #expect(queue.state.failed.runs.map(\.range) == [13..<14])
    }

    @Test func aLoweredDeliveryLimitFailsNoRecordThatWasDeliveredWithOthers() throws {
        let queue = TestQueue(records: 2)
        try queue.acknowledge(queue.fetch(), .release)
        try queue.fetch()
        queue.configure { $0.deliveryCountLimit = 2 }
        try queue.acknowledge([0, 1], .release)
        #expect(try queue.fetch() == [0])
        try queue.acknowledge([0], .release)
        #expect(queue.description.failed == 1 && queue.description.lag == 1)
    }

    @Test(arguments: [false, true]) func aLastDeliveryFromAnotherNodeSharesNoResponse(comesFirst: Bool) {
        var allowance = FetchAllowance(records: 500, bytes: 1000)
        let kept = [comesFirst, !comesFirst].map { allowance.charge(records: 1, bytes: 100, isAlone: $0) }
        #expect(kept == [1, 0])
    }

    @Test func aRetryOrAnUnwrittenDeadLetterBlocksOnlyItsKey() throws {
        let queue = TestQueue(keys: "abab--ab") { ($0.backoff, $0.writesDeadLetters) = (.seconds(1), true) }
        #expect(try queue.fetch() == [0, 1, 4, 5])
        try queue.acknowledge([0], .release)
        try queue.acknowledge([1, 4, 5], .accept)
        try queue.failOver()
        #expect(try queue.fetch() == [3])
        try queue.acknowledge([3], .reject)
        #expect(try queue.fetch() == [])
        #expect(queue.description.unfinished.map(\.state) == [.waiting, .blocked, .archiving, .blocked, .blocked])
        #expect(queue.description.unfinished.map(\.blockedBy) == [-1, 0, -1, 0, 3])
        try queue.commit(.archive([3]))
        #expect(try queue.fetch() == [7])
    }

    @Test func offsetsWithoutRecordsFinishByThemselves() throws {
        let queue = TestQueue(keys: "a")
        queue.window.offsets = 0..<1 << 40
        #expect(try queue.fetch() == [0])
        try queue.settle()
        #expect(queue.description.lag == 1)
    }

    @Test func aRedriveAppliesOnlyToFailedRecordsAndMayBeRepeated() throws {
        let queue = TestQueue()
        try queue.fetch()
        try queue.acknowledge([0, 2, 4], .reject)
        try queue.acknowledge([1], .accept)
        #expect(try queue.redrive([0, 0, 1, 2, 4, 99]) == [.redriven, .alreadyUnfinished, .notFailed, .redriven, .stateFull, .expired])
        #expect(try queue.fetch() == [0, 2])
        #expect(queue.description.unfinished.first?.deliveryCount == 1)
        try queue.acknowledge([0], .accept)
        #expect(try queue.redrive([0]) == [.notFailed])
        #expect(try queue.redrive([0], isForced: true) == [.redriven])
    }

    @Test func delayedCommandsOfAnEarlierEpochHaveNoEffect() {
        var table = DeliveryTable()
        let actions: [(Int64, DeliveryCommand.Action)] = [
            (5, .reset(startOffset: 7)), (4, .delete), (5, .reset(startOffset: 1)), (6, .create(startOffset: 2)), (4, .trim(below: 9)),
        ]
        for (epoch, action) in actions { table.replay(DeliveryCommand(group: Name("g"), epoch: epoch, action: action)) }
        #expect(table[Name("g")]?.startOffset == 7)
    }

    @Test func aResetKeepsTheDeadLettersThatItDoesNotDeliverAgain() throws {
        let queue = TestQueue { $0.writesDeadLetters = true }
        try queue.fetch()
        try queue.acknowledge([1, 6, 8], .reject)
        let write = DeadLetterWrite(topicID: KafkaUUID(high: 1, low: 2), partition: 0, producerID: 4, producerEpoch: 0, offsets: [8])
        try queue.commit(.beginDeadLetters(write))
        var table = queue.table
        table.replay(DeliveryCommand(group: Name("g"), epoch: 2, action: .reset(startOffset: 5)))
        let state = try #require(table[Name("g")])
        #expect(state.archivingOffsets(max: 10) == [1, 8])
        #expect(state.deadLetterWrite == write)
        #expect(state.status(at: 4) == nil)
        #expect(state.status(at: 6) == RecordStatus())
    }

    @Test func aWaitingRecordTakesFewBytesEvenWithoutNeighbours() throws {
        let queue = TestQueue(records: 4000, batchSize: 1000) { $0.backoff = .seconds(60) }
        try queue.fetch()
        try queue.acknowledge(stride(from: 0, to: 4000, by: 2), .release)
        try queue.acknowledge(stride(from: 1, to: 4000, by: 2), .accept)
        var stored = ByteBuffer()
        queue.table.encode(into: &stored)
        #expect(queue.description.waiting == 2000)
        #expect(queue.state.byteCount + queue.dispatcher.byteCount < 2000 * 60)
        #expect(stored.readableBytes < 2000 * 5)
    }

    /// With failovers, redrives, deleted records, and in odd seeds changes of the ordering.
    @Test(.slow, arguments: UInt64(1)...40) func noRecordOrKeyIsOutTwiceAndAllFinish(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let keys = (0..<80).map { _ in "abcde-".randomElement(using: &random) ?? "-" }
        let queue = TestQueue(keys: String(keys)) {
            ($0.backoff, $0.lockDuration, $0.writesDeadLetters) = (.milliseconds(3), .seconds(999), true)
        }
        var (held, accepted) = ([Int64](), Set<Int64>())
        for step in 0..<3000 where step < 400 || queue.state.startOffset < 80 {
            queue.milliseconds += 1
            switch Int.random(in: step < 400 ? 0..<40 : 5..<40, using: &random) {
            case 0:
                held = []
                try queue.failOver()
            case 1: queue.logStart = min(80, queue.logStart + 2)
            case 2, 3: _ = try queue.redrive(queue.state.failed.runs.map(\.range.lowerBound))
            case 4 where seed % 2 == 1:
                queue.rules.ordersByKey.toggle()
                queue.dispatcher.configure(queue.rules, queue.state, at: queue.time)
            case 5...8: try queue.commit(.archive(queue.state.archivingOffsets(max: 2)))
            case 9...20:
                for offset in try queue.fetch(max: 3) {
                    let key = keys[Int(offset)]
                    try #require(!held.contains(offset) && !accepted.contains(offset) && offset >= queue.logStart)
                    try #require(seed % 2 == 1 || key == "-" || !held.contains { keys[Int($0)] == key })
                    held.append(offset)
                }
            default:
                held.shuffle(using: &random)
                guard let offset = held.popLast() else { continue }
                let kind: RecordAcknowledgement.Kind = [.accept, .release, .reject, .undelivered].randomElement(using: &random) ?? .accept
                try queue.acknowledge([offset], kind)
                if kind == .accept { accepted.insert(offset) }
            }
        }
        #expect(queue.description.lag == 0)
    }

    @Test func aRangeMapAgreesWithAnArray() {
        var (random, map, model) = (SeededRandom(seed: 1), RangeMap<Int>(), [Int?](repeating: nil, count: 3000))
        for step in 0..<6000 {
            let first = Int64.random(in: 0..<2500, using: &random)
            let range = first..<first + Int64.random(in: 0...(step % 500 == 0 ? 500 : 4), using: &random)
            let value = random.chance(0.3) ? nil : Int.random(in: 0..<3, using: &random)
            if let value { map.set(range, to: value) } else { map.remove(range) }
            for offset in range { model[Int(offset)] = value }
        }
        #expect(model.indices.allSatisfy { map[Int64($0)] == model[$0] })
        #expect(Int(map.offsetCount) == model.count { $0 != nil })
        #expect(map.runCount == zip([nil] + model, model).count { $1 != nil && $0 != $1 })
        #expect(map.runCount > 500, "the map has several chunks")
    }

    @Test func damagedBytesAreRejectedOrDecodeToValuesThatEncodeAgain() throws {
        let queue = TestQueue { ($0.backoff, $0.writesDeadLetters) = (.seconds(1), true) }
        try queue.fetch()
        try queue.acknowledge([1], .release)
        try queue.acknowledge([3], .reject)
        let write = DeadLetterWrite(topicID: KafkaUUID(high: 1, low: 2), partition: 3, producerID: 4, producerEpoch: 5, offsets: [3])
        try queue.commit(.beginDeadLetters(write))
        var (stored, random) = (ByteBuffer(), SeededRandom(seed: 1))
        queue.table.encode(into: &stored)
        let command = DeliveryCommand(group: Name("g"), epoch: 1, action: .beginDeadLetters(write)).encoded
        #expect(Array(command.readableBytesView) == [2, 103, 2, 14, 2, 4, 6, 8, 10, 2, 6, 2], "stored bytes never change")
        for round in 0..<4000 {
            var raw = Array((round.isMultiple(of: 2) ? stored : command).readableBytesView)
            let place = Int.random(in: raw.indices, using: &random)
            let filler = [UInt8](repeating: .random(in: 254...255, using: &random), count: random.chance(0.5) ? 0 : round % 11)
            raw.replaceSubrange(place...place, with: filler + [UInt8.random(in: 0..<40, using: &random)])
            var bytes = ByteBuffer(bytes: raw)
            if let decoded = DeliveryCommand(decoding: bytes) { #expect(DeliveryCommand(decoding: decoded.encoded) == decoded) }
            guard let table = DeliveryTable(reading: &bytes) else { continue }
            bytes.clear()
            table.encode(into: &bytes)
            #expect(DeliveryTable(reading: &bytes) == table)
        }
    }
}
