import ClusterMetadata
import Environment
import KafkaRecords
import RecordFormats
import Storage

/// Compares what a cluster serves with the ``DrillLedger``. The producers must have stopped, and the consumers must run.
struct DrillCheck {
    /// Longer than a coordinator's audit of its share groups, and than a lock.
    private static let deliveryTimeMax = Duration.seconds(100)

    private let ledger: DrillLedger
    private let admin: DrillAdmin
    private let pair: ClusterPair

    init(_ ledger: DrillLedger, _ admin: DrillAdmin) {
        self.ledger = ledger
        self.admin = admin
        pair = admin.pair
    }

    func run() throws(SimulationFailure) {
        var logs: [PairedPartition: [Record]] = [:]
        for partition in DrillNames.partitions {
            // Before the source's records, to which a late request may still add one.
            let copy = pair.target.log(partition).records
            let records = try admin.read(partition)
            try ledger.checkPresence(of: records, in: partition)
            if admin.cluster === pair.source { try compare(copy, with: records, of: partition) }
            logs[partition] = records
        }
        try checkSchemas(of: logs)
        try awaitDeliveries()
        try pair.wait(for: "all replicas on the \(admin.cluster) to catch up") {
            admin.partitionGroups.allSatisfy { Set(admin.world.replicas(of: $0).map(\.highWatermark)).count == 1 }
        }
        try InvariantCheck.run(in: admin.world)
        ledger.secure(logs)
    }

    /// The standby may keep records that the source has lost, but must not continue them with the source's new history.
    private func compare(_ copy: [Record], with records: [Record], of partition: PairedPartition) throws(SimulationFailure) {
        guard !records.map(\.label).starts(with: copy.map(\.label)) else { return }
        if let newer = copy.first(where: { $0.label.hasPrefix(DrillProducer.labelPrefix(era: ledger.era)) }) {
            throw SimulationFailure(.safety, "the standby has copied \(newer.label) into \(partition) after records that the source lacks")
        }
        pair.saw(.drill(.standbyStoppedAtLoss))
    }

    private func checkSchemas(of logs: [PairedPartition: [Record]]) throws(SimulationFailure) {
        // A restore of named topics leaves it out.
        let hasDeadLetters = admin.image.topics[DrillNames.deadLetters.topic] != nil
        let letters = hasDeadLetters ? try admin.read(DrillNames.deadLetters) : []
        var readable: Set<Int> = []
        // A look-up by id could come from a node's outdated copy, but a list is always current.
        for entry in try admin.callRegistry("GET", "/schemas").items ?? [] {
            guard let id = entry["id"]?.integer, let schema = entry["schema"]?.string else {
                throw SimulationFailure(.safety, "the registry's list has an incomplete entry: \(entry.compactText)")
            }
            try ledger.note(schema, as: id)
            readable.insert(id)
        }
        if readable.count < ledger.schemas.count { pair.saw(.drill(.schemaLost)) }
        for partition in DrillNames.partitions + [DrillNames.deadLetters] {
            let hasLostSchema = try ledger.checkSchemas(of: logs[partition] ?? letters, in: partition, readable: readable)
            if hasLostSchema { pair.saw(.drill(.recordOfLostSchemaRead)) }
        }
        if letters.contains(where: { readable.contains($0.schemaID ?? -1) }) { pair.saw(.drill(.deadLetterDecoded)) }
    }

    /// A record that is acknowledged after a recovery reaches every existing group.
    private func awaitDeliveries() throws(SimulationFailure) {
        try pair.wait(atMost: Self.deliveryTimeMax, every: .milliseconds(100)) { ledger.undelivered }
    }
}
