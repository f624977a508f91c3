import Coordination
import Environment
import KafkaProtocol

// The encoding of the offset history, in records and in the image. Payloads are copied as they are.

extension OffsetHistoryChange {
    /// The first byte of an encoded change. Never reuse a number.
    fileprivate enum Tag: UInt8 {
        case added = 1
        case extended = 2
        case amended = 3
        case dropped = 4
    }
}

extension PackedWriter {
    mutating func historyChange(_ change: OffsetHistoryChange) {
        switch change {
        case .added(let entry):
            byte(OffsetHistoryChange.Tag.added.rawValue)
            historyEntry(entry)
        case .extended(let id, let payload):
            byte(OffsetHistoryChange.Tag.extended.rawValue)
            unsigned(UInt64(id))
            bytes(payload)
        case .amended(let id, let kind, let isIncomplete):
            byte(OffsetHistoryChange.Tag.amended.rawValue)
            unsigned(UInt64(id))
            byte(kind.rawValue)
            flag(isIncomplete)
        case .dropped(let ids):
            byte(OffsetHistoryChange.Tag.dropped.rawValue)
            count(ids.count)
            for id in ids { unsigned(UInt64(id)) }
        }
    }

    mutating func histories(_ histories: SortedNameTable<OffsetHistory>) {
        count(histories.count)
        for (group, history) in histories {
            text(group)
            unsigned(UInt64(history.nextID))
            count(history.entries.count)
            for entry in history.entries { historyEntry(entry) }
        }
    }

    private mutating func historyEntry(_ entry: OffsetHistoryEntry) {
        unsigned(UInt64(entry.id))
        byte(entry.kind.rawValue)
        flag(entry.isIncomplete)
        signed(entry.time.milliseconds)
        bytes(entry.payload)
    }
}

extension PackedReader {
    mutating func historyChange() throws(EntryCodingError) -> OffsetHistoryChange {
        let number = try byte()
        guard let tag = OffsetHistoryChange.Tag(rawValue: number) else {
            throw EntryCodingError(description: "offset history change \(number), which this version of Martlet does not know")
        }
        switch tag {
        case .added: return .added(try historyEntry())
        case .extended: return .extended(id: try historyID(), payload: try bytes())
        case .amended: return .amended(id: try historyID(), kind: try historyKind(), isIncomplete: try flag())
        case .dropped:
            var ids: [UInt32] = []
            for _ in 0..<(try count()) { ids.append(try historyID()) }
            return .dropped(ids: ids)
        }
    }

    mutating func histories() throws(EntryCodingError) -> SortedNameTable<OffsetHistory> {
        var histories = SortedNameTable<OffsetHistory>()
        var previous: Name?
        for _ in 0..<(try count(elementBytes: 8)) {
            let group = try text()
            if let previous, previous >= Name(group) { throw EntryCodingError(description: "the offset histories are not sorted") }
            previous = Name(group)
            var history = OffsetHistory(nextID: try historyID())
            let entries = try count(elementBytes: 5)
            guard entries > 0 else { throw EntryCodingError(description: "an offset history has no entries") }
            history.entries.reserveCapacity(entries)
            for _ in 0..<entries { history.entries.append(try historyEntry()) }
            histories[group] = history
        }
        return histories
    }

    private mutating func historyEntry() throws(EntryCodingError) -> OffsetHistoryEntry {
        let id = try historyID()
        let kind = try historyKind()
        let isIncomplete = try flag()
        let time = WallTime(milliseconds: try signed())
        return OffsetHistoryEntry(time: time, payload: try bytes(), id: id, kind: kind, isIncomplete: isIncomplete)
    }

    private mutating func historyID() throws(EntryCodingError) -> UInt32 {
        guard let id = UInt32(exactly: try unsigned()) else { throw EntryCodingError(description: "a number exceeds 32 bits") }
        return id
    }

    private mutating func historyKind() throws(EntryCodingError) -> OffsetHistoryEntry.Kind {
        let number = try byte()
        guard let kind = OffsetHistoryEntry.Kind(rawValue: number) else {
            throw EntryCodingError(description: "an offset history entry of kind \(number), which this version of Martlet does not know")
        }
        return kind
    }
}
