package import Environment
import KafkaRecords
package import NIOCore
package import RecordFormats

/// The writes that a leader commits together. Each is decided on the image as the earlier ones have left it.
package struct RegistryBatch: Sendable {
    /// Past either limit, further writes wait for the next batch.
    private static let bytesMax = 256 << 10
    private static let timeMax: Duration = .milliseconds(100)

    package private(set) var image: RegistryImage
    package let time: WallTime
    /// Whether the batch skips ids because schemas may have been lost.
    package let followsLoss: Bool
    private(set) var records: [(key: String, value: String?)] = []
    private var bytes = 0
    /// The highest committed id of each context.
    private let committedIDs: [String: Int32]
    private let copies: CopiedRecords
    private let parser: ParsedSchemas
    private let clock: any Clock
    private let began: Instant

    /// - Parameter image: has every record of the log, which only the leader of `epoch` can extend.
    /// - Parameter skipped: the `copies` of this leader's last committed batch.
    package init(
        after image: RegistryImage, epoch: Int32, isClusterRestored: Bool, copies: CopiedRecords = .none, skipped: CopiedRecords = .none,
        parser: ParsedSchemas, clock: any Clock
    ) {
        self.image = image
        self.copies = copies
        self.parser = parser
        self.clock = clock
        time = clock.wallTime
        began = clock.now
        committedIDs = image.lastIDs
        followsLoss = LeaderMarker.isLoss(in: image, before: epoch, isClusterRestored: isClusterRestored)
        // The log does not say which copies an earlier leader has seen, so each leader skips for itself.
        guard image.marker?.leader.epoch != epoch || copies != skipped else { return }
        append(.marker(.next(in: image, for: SeenEpoch(epoch, at: time), skipsIDs: followsLoss || copies != .none)))
    }

    package var isFull: Bool { bytes >= Self.bytesMax || clock.now - began >= Self.timeMax }

    /// The records that reserve the new ids.
    ///
    /// They are committed first. A recovery may commit the records of a deposed leader, whose successor must not have used the same ids.
    var reservations: [(key: String, value: String?)] {
        let raised = image.lastIDs.filter { $0.value > committedIDs[$0.key] ?? 0 }.sorted { $0.key < $1.key }
        return raised.map { RegistryRecord.reservation(ContextID(context: $0.key, id: $0.value)) }.map { ($0.key, $0.value) }
    }

    /// - Returns: the response, which is valid once the batch is committed; nil if the write must wait for the next id.
    package mutating func add(_ request: RegistryRequest, access: RegistryAccess) -> RegistryResponse? {
        let alias = request.alias(in: image)
        var response = decide(request, access: access)
        response?.alias = alias
        return response
    }

    private mutating func decide(_ request: RegistryRequest, access: RegistryAccess) -> RegistryResponse? {
        do {
            var operation = RegistryOperation(request, access: access, image: image, parser: parser, clock: clock)
            operation.copies = copies
            let change = try operation.decide()
            // A record that no node can load would stop the registry for good.
            for record in change.records { _ = try RegistryRecord(key: Array(record.key.utf8), value: record.value.map { Array($0.utf8) }) }
            for record in change.records { append(record) }
            return RegistryResponse(status: change.body.isEmpty ? 204 : 200, change.body)
        } catch {
            return error is SchemaRegistration.TooEarly ? nil : RegistryResponse(failure: error)
        }
    }

    private mutating func append(_ record: RegistryRecord) {
        let key = record.key
        let value = record.value
        image.replay(record)
        records.append((key, value))
        bytes += key.utf8.count + (value?.utf8.count ?? 0)
    }

    /// The record batches, of which each may be appended only after the previous one is committed. Empty if nothing has changed.
    package func encoded() -> [(bytes: ByteBuffer, recordCount: Int32)] {
        [reservations, records].filter { !$0.isEmpty }.map { (encode($0), Int32($0.count)) }
    }

    private func encode(_ records: [(key: String, value: String?)]) -> ByteBuffer {
        var builder = RecordBatchBuilder(capacity: bytes + 128)
        do {
            for (key, value) in records {
                try builder.append(key: ByteBuffer(string: key), value: value.map { ByteBuffer(string: $0) }, timestamp: time.milliseconds)
            }
            return try builder.finish()
        } catch {
            violated("a few megabytes of records must fit in an uncompressed batch: \(error)")
        }
    }
}
