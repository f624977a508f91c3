import Environment
import NIOCore
import Raft

/// Reads the journal at startup. ``scan(durable:)`` and ``groups()`` modify no file.
struct JournalRecovery {
    let disk: any Disk
    let directory: String

    private(set) var index = JournalIndex()
    private(set) var links: FileLinks
    /// The segment and offset at which the log ends. Nil if there is no journal yet.
    private(set) var tail: (segment: UInt64, end: Int64)?
    /// The last complete flush. It is readable, but nothing proves that it is durable.
    private(set) var lastFlush: (segment: UInt64, range: Range<Int64>)?
    private(set) var nextSequence: UInt64 = 1
    /// Segment files that were created but hold no flush.
    private(set) var unused: [UInt64] = []
    /// Former segment files, for reuse.
    private(set) var spares: [UInt64] = []
    private(set) var tornBytes: Int64 = 0
    /// Whether the log ends with traces of a sealed flush that cannot be read.
    private(set) var isTorn = false
    /// The first block of the last segment that the device cannot read.
    private(set) var unreadableInTail: Int64?
    /// The first proof that synced data is damaged or missing.
    private(set) var loss: JournalError?

    init(disk: any Disk, directory: String) {
        self.disk = disk
        self.directory = directory
        links = FileLinks(ofJournalIn: directory, on: disk)
    }

    func path(_ segment: UInt64) -> String { directory + "/" + SegmentName.segment(segment) }

    /// First pass: validates and indexes every record of every segment. Finds the end of the log, which is before any damage.
    /// - Parameter durable: a flush that is known to have been synced.
    mutating func scan(durable: UInt64) throws(JournalError) {
        let numbers = try list()
        var expected: UInt64?
        var oldestNeeded: UInt64 = 0
        for (number, next) in zip(numbers, numbers.dropFirst()) where next != number + 1 {
            loss = loss ?? .missing(file: path(number + 1))
        }
        for (place, number) in numbers.enumerated() {
            var segment = try self.segment(number, expected: expected)
            index.begin(segment: number)
            let stop = try segment.run { found, end in
                for record in found { index.note(record.content, of: record.group, position: record.position, length: record.length) }
                index.advance(to: end)
            }
            expected = segment.nextSequence
            if let last = segment.lastFlush { lastFlush = (number, last) }
            oldestNeeded = segment.lastHeader?.oldestSegment ?? oldestNeeded
            tail = (number, stop.position)
            if place + 1 < numbers.count, let expected, numbers[place + 1] == number + 1 {
                let next = try self.segment(number + 1, expected: expected)
                if let header = try next.header(at: 0), header.sequence == expected, header.durableSegment == number,
                    header.durableEnd == stop.position
                {
                    continue
                }
                if try next.isUnreadable(at: 0, count: Int64(FlushHeader.bytes)) {
                    loss = loss ?? .damaged(file: next.path, offset: 0, reason: SegmentScan.unreadable)
                }
            }
            if loss == nil, try isDamaged(segment, stop, later: numbers[(place + 1)...]) {
                loss = .damaged(file: segment.path, offset: stop.position, reason: stop.reason)
            }
            unreadableInTail = segment.window.firstUnreadable
            isTorn = try segment.hasTrace(ofFlush: expected ?? 1, at: stop.position)
            if !isTorn, place + 1 < numbers.count {
                isTorn = try self.segment(numbers[place + 1], expected: expected).hasTrace(ofFlush: expected ?? 1, at: 0)
            }
            unused = Array(numbers[(place + 1)...])
            if let torn = try segment.header(at: stop.position), torn.sequence == expected ?? 1 { tornBytes = torn.length }
            break
        }
        nextSequence = expected ?? 1
        if let first = numbers.first, oldestNeeded > 0, oldestNeeded < first { loss = loss ?? .missing(file: path(oldestNeeded)) }
        do { try links.load(uses: index.links) } catch { throw JournalError(error) }
        guard loss == nil else { return }
        if durable >= nextSequence {
            let reason = "the last \(durable - nextSequence + 1) of its \(durable) writes cannot be read"
            loss = tail.map { .damaged(file: path($0.segment), offset: $0.end, reason: reason) } ?? .missing(file: directory)
        } else if let broken = groupsWithGaps.first {
            loss = .inconsistent(group: broken.group, reason: "entries after \(broken.releasedIndex) are missing")
        }
    }

    var end: JournalEnd { JournalEnd(condition: loss.map { .lost($0) } ?? (isTorn ? .torn : .intact), lastFlush: nextSequence - 1) }

    var groupsWithGaps: [GroupPlaces] { index.places.compactMap { $0?.hasGap == true ? $0 : nil } }

    /// Gives up what the loss has made unusable. The intact entries among that go to the ``DamagedJournal`` first.
    /// - Returns: the first batch to write. It drops the entries that no longer continue their groups' logs.
    mutating func salvage(durable: UInt64) throws(JournalError) -> JournalBatch {
        // Segment numbers are used again, so a spare's old bytes could pass their checksums. The salvaged entries may need their space.
        do {
            for number in spares { try disk.remove(directory + "/" + SegmentName.spare(number)) }
            if !spares.isEmpty { try disk.syncDirectory(directory) }
        } catch { throw JournalError(error) }
        try DamagedJournal(of: directory, on: disk).add(intactEntriesAfterDamage(durable: durable))
        do { try cutAtDamage() } catch { throw JournalError(error) }
        unused = []
        spares = []
        var batch = JournalBatch(core: 0, id: nil, priority: .control)
        for places in groupsWithGaps { batch.restart(places.group, after: places.released?.position ?? .zero) }
        return batch
    }

    /// Cuts the last segment before an unreadable block past its last flush. A later write to a part of that block would fail.
    func dropUnreadableSpace() throws(DiskError) {
        guard let tail, let unreadableInTail else { return }
        let file = try disk.open(path(tail.segment), .readWrite)
        try file.truncate(to: max(tail.end, unreadableInTail))
        try file.sync()
    }

    private mutating func list() throws(JournalError) -> [UInt64] {
        var numbers: [UInt64] = []
        do {
            guard try disk.exists(directory) else { return [] }
            for name in try disk.list(directory) {
                switch SegmentName.parse(name) {
                case .segment(let number): numbers.append(number)
                case .spare(let number): spares.append(number)
                case nil: break
                }
            }
        } catch { throw JournalError(error) }
        return numbers.sorted()
    }

    func segment(_ number: UInt64, expected: UInt64?) throws(JournalError) -> SegmentScan {
        do {
            return SegmentScan(
                segment: number, path: path(number), window: try ReadWindow(try disk.open(path(number), .read)), nextSequence: expected)
        } catch { throw JournalError(error) }
    }

    /// Distinguishes damage from a torn tail. If a newer flush follows the unreadable bytes, they were durable, so they are damaged.
    private func isDamaged(_ scan: SegmentScan, _ stop: SegmentScan.Stop, later: ArraySlice<UInt64>) throws(JournalError) -> Bool {
        if try scan.youngerFlush(from: stop.position) != nil || stop.isUnreadable { return true }
        for number in later {
            // If no flush could be read so far, any flush counts as newer.
            if try segment(number, expected: scan.nextSequence ?? 0).youngerFlush(from: 0) != nil { return true }
        }
        return false
    }

    /// Second pass: reads the live entries.
    func groups() throws(JournalError) -> [RaftGroupID: RecoveredGroup] {
        var wanted: [LiveEntryReader.Wanted] = []
        var counts = [Int](repeating: 0, count: index.places.count)
        for (slot, places) in index.places.enumerated() {
            guard let places, !places.hasGap else { continue }
            for place in places.entries { wanted.append(LiveEntryReader.Wanted(place: place, slot: slot, group: places.group)) }
            counts[slot] = places.entryCount
        }
        wanted.sort { ($0.place.segment, $0.place.position) < ($1.place.segment, $1.place.position) }
        var entries = counts.map { count in
            var entries: [LogEntry] = []
            entries.reserveCapacity(count)
            return entries
        }
        var reader = LiveEntryReader(disk: disk, directory: directory)
        try reader.read(wanted) { slot, entry in entries[slot].append(entry) }

        var references = ReferenceReader(on: disk, links: links)
        var result: [RaftGroupID: RecoveredGroup] = [:]
        for (slot, places) in index.places.enumerated() {
            guard let places else { continue }
            var recovered = RecoveredGroup()
            recovered.hardState = places.hardState?.state
            recovered.released = places.released?.position ?? .zero
            recovered.entries = entries[slot]
            if !places.hasGap {
                do { try recovered.resolve(places, with: &references) } catch { throw JournalError(error) }
            }
            result[places.group] = recovered
        }
        return result
    }
}

extension GroupPlaces {
    /// Whether an entry is missing between the released ones and the last one.
    fileprivate var hasGap: Bool {
        entries.indices.contains { entries[$0].first != ($0 == 0 ? releasedIndex : entries[$0 - 1].last).next }
    }
}
