import Testing

@testable import SeaweedMQ

@Test func acknowledgementsOfManyRecordsAreOneStep() throws {
    var records = SentRecords()
    for offset in Int64(10)..<20 { records.note(sent: offset) }
    for number in Int64(500)..<505 { try records.note(taken: number) }
    #expect(records.takenBefore == 15)
    #expect(records.storedBefore == nil)
    records.note(storedUpTo: 502)
    #expect(records.storedBefore == 13)
    // The broker may have written what it has not acknowledged yet: that counts when it has.
    records.note(storedUpTo: 600)
    #expect(records.storedBefore == 15)
    #expect(!records.isAllStored)
}

@Test func anAcknowledgementThatCannotBeIsRefused() throws {
    var records = SentRecords()
    #expect(throws: CallFailure.self) { try records.note(taken: 0) }
    records.note(sent: 1)
    records.note(sent: 2)
    try records.note(taken: 7)
    #expect(throws: CallFailure.self) { try records.note(taken: 7) }
    #expect(throws: CallFailure.self) { try records.note(taken: .max) }
    records.note(storedUpTo: .max)
    #expect(records.storedBefore == 2)
}

@Test(arguments: 1...100) func acceptedAndStoredOffsetsMatchAListModel(seed: UInt64) throws {
    var dice = Dice(seed)
    var records = SentRecords()
    var list: [(offset: Int64, number: Int64?)] = []
    var (offset, number, taken) = (Int64(0), Int64(0), 0)
    for _ in 0..<300 {
        switch Int.random(in: 0..<5, using: &dice) {
        case 0, 1:
            // Kafka's offsets have gaps where records were compacted or a transaction ended.
            offset += Bool.random(using: &dice) ? 1 : Int64.random(in: 1...9, using: &dice)
            records.note(sent: offset)
            list.append((offset, nil))
        case 2 where taken < list.count, 3 where taken < list.count:
            number += Int.random(in: 0..<9, using: &dice) == 0 ? 5 : 1
            try records.note(taken: number)
            list[taken].number = number
            taken += 1
            #expect(records.takenBefore == list[taken - 1].offset + 1)
        default:
            let mark = Int64.random(in: 0...number + 3, using: &dice)
            records.note(storedUpTo: mark)
            let stored = list.last { $0.number.map { $0 <= mark } ?? false }.map { $0.offset + 1 }
            #expect(records.storedBefore ?? -1 >= stored ?? -1)
            if let before = records.storedBefore { #expect(list.contains { $0.offset + 1 == before && $0.number != nil }) }
        }
    }
    records.note(storedUpTo: number)
    #expect(records.isAllStored == (taken == list.count))
}
