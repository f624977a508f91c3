import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Mirror
import NIOCore
import RecordFormats

/// Registers a schema, writes a few records with its id, and goes on to the next schema. It never repeats a request.
final class DrillProducer: MovingApplication {
    static let recordsPerSchema = 5
    static let paddingBytes = 500

    let client: RoamingClient
    let isClean = true
    private(set) var progress = 0
    private let partition: PairedPartition
    private let ledger: DrillLedger
    private unowned let pair: ClusterPair
    private var schemaID: Int?
    private var recordCount = 0

    init(to partition: PairedPartition, _ ledger: DrillLedger, _ pair: ClusterPair) {
        client = RoamingClient("producer-\(partition.topic)", in: pair.source, pair)
        self.partition = partition
        self.ledger = ledger
        self.pair = pair
    }

    static func labelPrefix(era: Int) -> String { "era-\(era)." }

    func reset() { schemaID = nil }

    func step(isStopping: Bool, done: @escaping () -> Void) {
        guard let schemaID else { return register(done) }
        client.findLeader(of: partition) { [self] leader in
            guard let leader else { return done() }
            produce(schemaID, at: leader, done)
        }
    }

    private func register(_ done: @escaping () -> Void) {
        let schema = ledger.makeSchema()
        let body = #"{"schema":\#(JSONValue.string(schema).compactText)}"#
        let request = DescribeClusterRequest(registry: "POST", "/subjects/\(DrillNames.subject)/versions", body)
        // After a loss, a registration waits for the clock.
        client.kafka.sendToAny(request, timeout: .seconds(3)) { [self] result in
            defer { done() }
            guard let response = client.response(result), response.registryStatus < 500 else { return client.kafka.rotate() }
            pair.check { () throws(SimulationFailure) in
                guard let id = try response.registryJSON()["id"]?.integer else {
                    throw SimulationFailure(.safety, "the registry returns no id for \(schema)")
                }
                pair.note("\(client.name) on the \(client.cluster) has registered \(schema) as \(id)")
                try ledger.note(schema, as: id)
                schemaID = id
            }
        }
    }

    private func produce(_ id: Int, at leader: RoamingClient.Leader, _ done: @escaping () -> Void) {
        recordCount += 1
        let era = ledger.era
        let label = "\(Self.labelPrefix(era: ledger.era))\(partition.topic).\(recordCount)"
        var value = ByteBuffer()
        value.writeMultipleIntegers(UInt8(0), Int32(id))
        value.writeRepeatingByte(0, count: Self.paddingBytes)
        let now = client.cluster.world.nodes[0].clock.wallTime.milliseconds
        let record = Record(offset: -1, timestamp: now, key: nil, value: value, headers: [RecordHeader("label", label)])
        client.produce([record], RecordBatchBuilder.Options(), to: partition, at: leader) { [self] code in
            defer { done() }
            guard code == .none else { return }
            ledger.acknowledge(label, in: partition, sentIn: era)
            progress += 1
            if progress.isMultiple(of: Self.recordsPerSchema) { schemaID = nil }
        }
    }
}
