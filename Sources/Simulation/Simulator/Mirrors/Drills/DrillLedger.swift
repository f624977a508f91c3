import KafkaRecords
import NIOCore

/// What the applications of a ``Drill`` were promised, and which losses the operator has accepted. Records are known by their labels.
///
/// Each disaster that may lose data begins a new *era*.
final class DrillLedger {
    private struct Reader: Hashable {
        var group: String
        var partition: PairedPartition
    }

    private static let groups = [DrillNames.shareGroup, DrillNames.consumerGroup]

    private(set) var era = 0
    /// The text of each id that a registry has returned.
    private(set) var schemas: [Int: String] = [:]
    /// The field names of the schemas that were submitted since the last check. Each schema has one field with a unique name.
    private var recentFields: [String] = []
    private var lostFields: [String] = []
    private var fieldCount = 0
    /// The records that were sent and acknowledged in this era.
    private var acknowledged: [PairedPartition: [String]] = [:]
    /// The records of earlier eras that no accepted loss covers.
    private var kept: [PairedPartition: [String]] = [:]
    private var received: [Reader: Set<String>] = [:]

    // MARK: - Applications

    /// A schema that differs from all earlier ones, and is compatible with them.
    func makeSchema() -> String {
        fieldCount += 1
        let field = "field_\(fieldCount)_"
        recentFields.append(field)
        return #"{"type":"record","name":"R","fields":[{"name":"\#(field)","type":"int","default":0}]}"#
    }

    /// An id never has two meanings.
    func note(_ schema: String, as id: Int) throws(SimulationFailure) {
        guard let other = schemas.updateValue(schema, forKey: id), other != schema else { return }
        throw SimulationFailure(.safety, "schema id \(id) has two meanings: \(other) and \(schema)")
    }

    func acknowledge(_ label: String, in partition: PairedPartition, sentIn era: Int) {
        if era == self.era { acknowledged[partition, default: []].append(label) }
    }

    func deliver(_ records: [Record], of partition: PairedPartition, to group: String) {
        for record in records { received[Reader(group: group, partition: partition), default: []].insert(record.label) }
    }

    var hasEveryGroupStarted: Bool { received.count == Self.groups.count * DrillNames.partitions.count }

    // MARK: - Losses

    func beginEra() {
        era += 1
        acknowledged = [:]
    }

    func acceptLossOfRecords(in partitions: [PairedPartition]) { for partition in partitions { kept[partition] = nil } }

    /// These records are on a disk that survives.
    func keep(_ records: [Record], of partition: PairedPartition) { kept[partition, default: []] += records.map(\.label) }

    /// Accepts the loss of the recent schemas that no surviving disk has.
    /// - Parameter surviving: the records of the registry's topic on those disks.
    func acceptLossOfSchemas(except surviving: [Record]) {
        let values = surviving.compactMap(\.value).map { String(buffer: $0) }
        lostFields += recentFields.filter { field in !values.contains { $0.contains(field) } }
    }

    func isRecent(_ id: Int) -> Bool { recentFields.contains { schemas[id]?.contains($0) ?? false } }

    // MARK: - Checks

    /// A readable record has a readable schema, unless a recovery has lost that.
    /// - Returns: whether a record's schema is lost.
    func checkSchemas(of records: [Record], in partition: PairedPartition, readable: Set<Int>) throws(SimulationFailure) -> Bool {
        let undecodable = records.filter { !readable.contains($0.schemaID ?? -1) }
        for record in undecodable {
            let id = record.schemaID ?? -1
            guard !lostFields.contains(where: { schemas[id]?.contains($0) ?? false }) else { continue }
            throw SimulationFailure(.safety, "\(partition) has a record at offset \(record.offset), but its schema \(id) cannot be read")
        }
        return !undecodable.isEmpty
    }

    func checkPresence(of records: [Record], in partition: PairedPartition) throws(SimulationFailure) {
        let present = Set(records.map(\.label))
        let owed = kept[partition, default: []] + acknowledged[partition, default: []]
        guard let label = owed.first(where: { !present.contains($0) }) else { return }
        throw SimulationFailure(.safety, "\(partition) lacks the record \(label), whose loss nobody has accepted")
    }

    /// Describes a record of this era that a group has not got; nil if there is none.
    var undelivered: String? {
        for partition in DrillNames.partitions {
            for group in Self.groups {
                let known = received[Reader(group: group, partition: partition)] ?? []
                guard let label = acknowledged[partition]?.first(where: { !known.contains($0) }) else { continue }
                return "the record \(label) was acknowledged in \(partition), but does not reach the group \(group)"
            }
        }
        return nil
    }

    /// Call it when all replicas have these records and all schemas. Only the loss of a partition's last replica may lose them now.
    func secure(_ logs: [PairedPartition: [Record]]) {
        kept = logs.mapValues { $0.map(\.label) }
        recentFields = []
    }
}

extension Record {
    /// From the prefix that Confluent's serializers write.
    var schemaID: Int? { value.flatMap { $0.getInteger(at: $0.readerIndex + 1, as: Int32.self) }.map { Int($0) } }
}
