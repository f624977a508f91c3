import KafkaProtocol
package import NIOCore

// Every number is a zigzag varint. Offsets and due times are differences from the previous ones, so a range takes about five bytes.

extension DeliveryCommand {
    /// The group, the epoch, the kind of action and its fields.
    package var encoded: ByteBuffer {
        var writer = DeliveryWriter()
        writer.write(group)
        writer.write(epoch)
        switch action {
        case .create(let offset): writer.write(kind: 0) { $0.write(offset) }
        case .reset(let offset): writer.write(kind: 1) { $0.write(offset) }
        case .delete: writer.write(kind: 2) { _ in }
        case .start(let offset): writer.write(kind: 3) { $0.write(offset) }
        case .change(let changes): writer.write(kind: 4) { $0.write(changes) }
        case .trim(let offset): writer.write(kind: 5) { $0.write(offset) }
        case .forgetFailures(let offset): writer.write(kind: 6) { $0.write(offset) }
        case .beginDeadLetters(let write): writer.write(kind: 7) { $0.write(write) }
        case .archive(let offsets): writer.write(kind: 8) { $0.write(offsets) }
        case .moveBacklogs(let moves): writer.write(kind: 9) { $0.write(moves) }
        case .restore(let changes, let backlogs):
            writer.write(kind: 10) { writer in
                writer.write(changes)
                writer.write(backlogs)
            }
        }
        return ByteBuffer(bytes: writer.bytes)
    }

    /// nil if the bytes are invalid.
    package init?(decoding bytes: ByteBuffer) {
        var reader = DeliveryReader(bytes: bytes)
        group = reader.name()
        epoch = reader.number()
        switch reader.number() {
        case 0: action = .create(startOffset: reader.number())
        case 1: action = .reset(startOffset: reader.number())
        case 2: action = .delete
        case 3: action = .start(reader.offset())
        case 4: action = .change((0..<reader.count()).map { _ in reader.change() })
        case 5: action = .trim(below: reader.offset())
        case 6: action = .forgetFailures(below: reader.offset())
        case 7: action = .beginDeadLetters(reader.deadLetterWrite())
        case 8: action = .archive(reader.offsets())
        case 9: action = .moveBacklogs((0..<reader.count()).map { _ in reader.move() })
        case 10: action = .restore((0..<reader.count()).map { _ in reader.change() }, reader.backlogs())
        default: return nil
        }
        guard reader.isValid, reader.bytes.readableBytes == 0 else { return nil }
    }
}

extension DeliveryTable {
    /// The bits that say which optional parts follow a state's ranges.
    private static let deadLetterWriteFlag: Int64 = 1
    private static let backlogsFlag: Int64 = 2

    /// The same table always gives the same bytes.
    package func encode(into buffer: inout ByteBuffer) {
        var writer = DeliveryWriter()
        writer.write(Int64(count))
        for (group, state) in states {
            writer.write(Name(group))
            for number in [state.epoch, state.end, state.floor, Int64(state.unfinished.runCount)] { writer.write(number) }
            for run in state.unfinished.runs { writer.write(run.range, run.value) }
            writer.write(Int64(state.failed.runCount))
            for run in state.failed.runs { writer.write(run.range) }
            let flags: Int64 = state.deadLetterWrite == nil ? 0 : Self.deadLetterWriteFlag
            writer.write(state.hasStoredBacklogs ? flags | Self.backlogsFlag : flags)
            if let write = state.deadLetterWrite { writer.write(write) }
            if state.hasStoredBacklogs { writer.write(state.backlogs) }
        }
        buffer.writeBytes(writer.bytes)
    }

    /// nil if the bytes are invalid.
    package init?(reading bytes: inout ByteBuffer) {
        self.init()
        var reader = DeliveryReader(bytes: bytes)
        for _ in 0..<reader.count() where reader.isValid {
            let group = reader.name()
            var state = DeliveryState(epoch: reader.number(), end: reader.number(), floor: reader.offset())
            for _ in 0..<reader.count() {
                let change = reader.change()
                guard change.offsets.upperBound <= state.end, !change.status.isFinished else { return nil }
                state.unfinished.set(change.offsets, to: change.status)
                if change.status.isArchiving { state.archiving.insert(change.offsets) }
            }
            for _ in 0..<reader.count() { state.failed.insert(reader.range()) }
            let flags = reader.number(in: 0...Self.deadLetterWriteFlag | Self.backlogsFlag)
            if flags & Self.deadLetterWriteFlag != 0 { state.deadLetterWrite = reader.deadLetterWrite() }
            if flags & Self.backlogsFlag != 0 { state.backlogs = reader.backlogs() }
            update(group.text) { $0 = state }
        }
        guard reader.isValid else { return nil }
        bytes = reader.bytes
    }
}

private struct DeliveryWriter {
    var bytes: [UInt8] = []
    var lastOffset: Int64 = 0
    var lastDue: Int64 = 0

    mutating func write(_ number: Int64) {
        var rest = UInt64(bitPattern: (number << 1) ^ (number >> 63))
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }

    mutating func write(kind: Int64, _ fields: (inout Self) -> Void) {
        write(kind)
        fields(&self)
    }

    mutating func write(_ name: Name) {
        write(Int64(name.text.utf8.count))
        bytes += name.text.utf8
    }

    mutating func write(_ range: Range<Int64>) {
        write(range.lowerBound - lastOffset)
        write(range.length)
        lastOffset = range.upperBound
    }

    mutating func write(_ range: Range<Int64>, _ status: RecordStatus) {
        write(range)
        write(Int64(status.deliveryCount) << 4 | Int64(status.phase.rawValue) << 1 | (status.due == 0 ? 0 : 1))
        guard status.due != 0 else { return }
        write(status.due &- lastDue)
        lastDue = status.due
    }

    mutating func write(_ offsets: [Int64]) {
        write(Int64(offsets.count))
        for offset in offsets { write(offset..<offset + 1) }
    }

    mutating func write(_ changes: [RecordChange]) {
        write(Int64(changes.count))
        for change in changes { write(change.offsets, change.status) }
    }

    mutating func write(_ moves: [BacklogMove]) {
        write(Int64(moves.count))
        for move in moves {
            write(Int64(bitPattern: move.key))
            write(move.isStoring ? 1 : 0)
            write(move.span)
            write(Int64(move.offsets.count))
            for offsets in move.offsets { write(offsets) }
        }
    }

    mutating func write(_ backlogs: StoredBacklogs) {
        write(Int64(backlogs.byKey.count))
        for (key, backlog) in backlogs.byKey.sorted(by: { $0.key < $1.key }) {
            write(Int64(bitPattern: key))
            write(backlog.recordCount)
            write(Int64(backlog.spans.runCount))
            for run in backlog.spans.runs { write(run.range) }
        }
    }

    mutating func write(_ letters: DeadLetterWrite) {
        for half in [letters.topicID.high, letters.topicID.low] { write(Int64(truncatingIfNeeded: half)) }
        for number in [Int64(letters.partition), letters.producerID, Int64(letters.producerEpoch)] { write(number) }
        write(letters.offsets)
    }
}

/// Returns harmless values for invalid bytes, so the caller checks ``isValid`` only at the end.
private struct DeliveryReader {
    var bytes: ByteBuffer
    var isValid = true
    var lastOffset: Int64 = 0
    var lastDue: Int64 = 0

    private static let offsetMax: Int64 = 1 << 60

    mutating func number() -> Int64 {
        var value: UInt64 = 0
        for shift in stride(from: 0, to: 70, by: 7) {
            guard let byte = bytes.readInteger(as: UInt8.self) else { break }
            value |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return Int64(value >> 1) ^ -Int64(value & 1) }
        }
        isValid = false
        return 0
    }

    mutating func number(in allowed: ClosedRange<Int64>) -> Int64 {
        let value = number()
        if !allowed.contains(value) { isValid = false }
        return isValid ? value : allowed.lowerBound
    }

    mutating func offset() -> Int64 { number(in: 0...Self.offsetMax) }
    mutating func count() -> Int { Int(number(in: 0...Int64(max(0, bytes.readableBytes - 1)))) }

    mutating func name() -> Name {
        let text = bytes.readString(length: count())
        if text == nil { isValid = false }
        return Name(text ?? "")
    }

    mutating func range() -> Range<Int64> {
        let first = lastOffset + number(in: -lastOffset...Self.offsetMax - lastOffset)
        lastOffset = first + number(in: 1...Self.offsetMax)
        return first..<lastOffset
    }

    mutating func change() -> RecordChange {
        let offsets = range()
        let bits = number(in: 0...Int64(Int16.max) << 4)
        let phase = RecordStatus.Phase(rawValue: UInt8(bits >> 1 & 7))
        if phase == nil { isValid = false }
        if bits & 1 == 1 { lastDue &+= number() }
        let status = RecordStatus(due: bits & 1 == 1 ? lastDue : 0, deliveryCount: Int16(bits >> 4), phase: phase ?? .available)
        return RecordChange(offsets: offsets, status: status)
    }

    mutating func offsets() -> [Int64] { (0..<count()).map { _ in range().lowerBound } }

    mutating func move() -> BacklogMove {
        var move = BacklogMove(key: UInt64(bitPattern: number()), isStoring: number(in: 0...1) == 1, span: range())
        for _ in 0..<count() where isValid {
            let offsets = range()
            let earliest = move.offsets.last?.upperBound ?? move.span.lowerBound
            if offsets.lowerBound < earliest || offsets.upperBound > move.span.upperBound { isValid = false }
            move.offsets.append(offsets)
        }
        return move
    }

    mutating func backlogs() -> StoredBacklogs {
        var backlogs = StoredBacklogs()
        for _ in 0..<count() where isValid {
            let key = UInt64(bitPattern: number())
            var backlog = StoredBacklogs.Backlog(recordCount: offset())
            for _ in 0..<count() { backlog.spans.insert(range()) }
            backlogs.set(backlog, for: key)
            if backlogs.recordCount > Self.offsetMax { isValid = false }
        }
        return backlogs
    }

    mutating func deadLetterWrite() -> DeadLetterWrite {
        DeadLetterWrite(
            topicID: KafkaUUID(high: .init(truncatingIfNeeded: number()), low: .init(truncatingIfNeeded: number())),
            partition: Int32(number(in: 0...Int64(Int32.max))), producerID: number(in: 0...Int64.max),
            producerEpoch: Int16(number(in: 0...Int64(Int16.max))), offsets: offsets())
    }
}
