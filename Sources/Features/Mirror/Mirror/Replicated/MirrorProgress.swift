import NIOCore
package import Storage

/// What the leaders of a mirrored partition have decided and learned. Times are milliseconds since the Unix epoch.
package struct MirrorProgress: Hashable, Sendable {
    package enum Phase: UInt8, Sendable {
        case copying
        /// No leader forwards writes any more.
        case draining
        /// No leader copies records any more. It remains to raise the epoch, and to abort the open transactions.
        case cutOff
        case promoted
        /// The partition is no mirror yet, but accepts only the rest of its open transactions.
        case yielding
        /// It has yielded, and accepts all writes again.
        case local
    }

    package var phase: Phase
    /// The serial of the topic state that asked for the phase.
    package var version: UInt64
    /// Where the copy began.
    package var firstOffset: Int64 = 0
    package var begunAt: Int64 = 0
    /// The partition had records of its own below ``firstOffset``.
    package var isDemoted = false
    /// The log has everything that the source had at this time.
    package var completeAt: Int64 = 0
    package var sourceEnd: Int64 = -1
    /// Why copying has stopped for good; after the promotion, why writing back has.
    package var stop: String?
    package var divergedAt: Int64?
    package var savedFile: String?
    /// The end of the source's records, from the cut-off on.
    package var promotionOffset: Int64 = 0
    /// The lowest leader epoch that may promote the partition.
    package var epochMin: Int32 = 0
    package var isForced = false
    /// The transactions that were open at the cut-off.
    package var aborted: [CopiedTransaction] = []
    /// The source has accepted the first batch after the promotion.
    package var hasWrittenBack = false

    package init(_ phase: Phase, version: UInt64) {
        self.phase = phase
        self.version = version
    }

    package var isCopying: Bool { phase == .copying || phase == .draining }

    func encode(into buffer: inout ByteBuffer) {
        let flags: UInt8 = (isDemoted ? 1 : 0) | (isForced ? 2 : 0) | (hasWrittenBack ? 4 : 0)
        buffer.writeMultipleIntegers(phase.rawValue, flags, version, epochMin)
        buffer.writeMultipleIntegers(firstOffset, begunAt, completeAt, sourceEnd, divergedAt ?? -1, promotionOffset)
        for text in [stop ?? "", savedFile ?? ""] {
            buffer.writeInteger(UInt32(text.utf8.count))
            buffer.writeString(text)
        }
        CopiedTransaction.encode(aborted, into: &buffer)
    }

    init?(reading bytes: inout ByteBuffer) {
        func readText() -> String? { bytes.readInteger(as: UInt32.self).flatMap { bytes.readString(length: Int($0)) } }
        guard let (code, flags, version, epoch) = bytes.readMultipleIntegers(as: (UInt8, UInt8, UInt64, Int32).self),
            let phase = Phase(rawValue: code), flags < 8,
            let (first, begun, complete, end, diverged, promotion) = bytes.readMultipleIntegers(
                as: (Int64, Int64, Int64, Int64, Int64, Int64).self),
            first >= 0, let stop = readText(), let file = readText(), let aborted = CopiedTransaction.read(&bytes)
        else { return nil }
        self.init(phase, version: version)
        isDemoted = flags & 1 != 0
        isForced = flags & 2 != 0
        hasWrittenBack = flags & 4 != 0
        firstOffset = first
        begunAt = begun
        completeAt = complete
        sourceEnd = end
        promotionOffset = promotion
        epochMin = epoch
        self.stop = stop.isEmpty ? nil : stop
        savedFile = file.isEmpty ? nil : file
        divergedAt = diverged < 0 ? nil : diverged
        self.aborted = aborted
    }
}

extension CopiedTransaction {
    static func encode(_ all: [CopiedTransaction], into buffer: inout ByteBuffer) {
        buffer.writeInteger(UInt32(all.count))
        for one in all { buffer.writeMultipleIntegers(one.producerID, one.producerEpoch, one.offset, one.timestamp) }
    }

    static func read(_ bytes: inout ByteBuffer) -> [CopiedTransaction]? {
        guard let count = bytes.readInteger(as: UInt32.self) else { return nil }
        var all: [CopiedTransaction] = []
        for _ in 0..<count {
            guard let (id, epoch, offset, time) = bytes.readMultipleIntegers(as: (Int64, Int16, Int64, Int64).self) else { return nil }
            all.append(CopiedTransaction(producerID: id, producerEpoch: epoch, offset: offset, timestamp: time))
        }
        return all
    }
}
