import Coordination
import Environment

/// The smallest thing that can be coordinated: numbers under names, and requests that wait for a number.
final class Registers: CoordinatorLogic {
    /// Version 2 added when a register was set.
    static let versions = FormatVersions(since: FeatureLevel(1), FeatureLevel(2))

    typealias Effect = String

    struct Image: CoordinatorImage, Equatable {
        var values: [String: Int64] = [:]
        /// Milliseconds; only of what was set since there is version 2.
        var times: [String: Int64] = [:]
        var featureLevel = FeatureLevel.first

        init() {}

        /// Only an image that was decoded knows its level.
        static func == (a: Image, b: Image) -> Bool { a.values == b.values && a.times == b.times }

        mutating func replay(_ record: Record) {
            values[record.name] = record.value
            times[record.name] = record.time
        }

        func encode(into writer: inout EntryWriter) {
            let version = versions.written(at: max(writer.featureLevel, featureLevel))
            writer.int(UInt8(version))
            func write(_ values: [String: Int64]) {
                writer.list(values.sorted { $0.key < $1.key }) {
                    $0.text($1.key)
                    $0.int($1.value)
                }
            }
            write(values)
            if version >= 2 { write(times) }
        }

        init(from reader: inout EntryReader) throws(EntryCodingError) {
            let version = try reader.version(of: versions)
            func read(_ reader: inout EntryReader) throws(EntryCodingError) -> [String: Int64] {
                let pairs = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
                    (try reader.text(), try reader.int(Int64.self))
                }
                return Dictionary(pairs) { $1 }
            }
            values = try read(&reader)
            if version >= 2 { times = try read(&reader) }
            featureLevel = reader.featureLevel
        }
    }

    struct Record: CoordinatorRecord {
        var name: String
        var value: Int64
        var time: Int64?

        init(name: String, value: Int64, time: Int64? = nil) {
            self.name = name
            self.value = value
            self.time = time
        }

        func encode(into writer: inout EntryWriter) {
            let version = versions.written(at: writer.featureLevel)
            writer.int(UInt8(version))
            writer.text(name)
            writer.int(value)
            if version >= 2 { writer.int(time ?? 0) }
        }

        init(from reader: inout EntryReader) throws(EntryCodingError) {
            let version = try reader.version(of: versions)
            name = try reader.text()
            value = try reader.int()
            if version >= 2 { time = try reader.int() }
        }
    }

    private(set) var image = Image()
    private(set) var isLeading = false
    private(set) var resignations: [CoordinatorError] = []
    private var parked: [Reply<Int64>] = []
    /// The effects that ``EffectRecorder`` has performed, in order.
    var performed: [Effect] = []
    /// A register that time sets.
    var alarm: (at: Instant, name: String)?

    func lead(_ image: Image, at now: Instant, in cluster: any ClusterContext) {
        self.image = image
        isLeading = true
    }

    func resign(_ error: CoordinatorError) {
        resignations.append(error)
        isLeading = false
        image = Image()
        let waiting = parked
        parked = []
        for reply in waiting { reply(.failure(error)) }
    }

    var nextDeadline: Instant? { alarm?.at }

    func timePassed(topics: any TopicView, _ decision: inout Decision<Record, Effect>) {
        guard let alarm, alarm.at <= decision.now else { return }
        self.alarm = nil
        set(alarm.name, 1, &decision)
    }

    // MARK: - Operations

    func add(_ amount: Int64, to name: String, reply: @escaping Reply<Int64>, _ decision: inout Decision<Record, Effect>) {
        let value = image.values[name, default: 0] + amount
        set(name, value, &decision)
        decision.respond(reply, value)
    }

    func get(_ name: String, reply: @escaping Reply<Int64>, _ decision: inout Decision<Record, Effect>) {
        decision.respond(reply, image.values[name, default: 0])
    }

    func park(_ reply: @escaping Reply<Int64>) { parked.append(reply) }

    private func set(_ name: String, _ value: Int64, _ decision: inout Decision<Record, Effect>) {
        let time = decision.featureLevel >= FeatureLevel(2) ? decision.wallTime.milliseconds : nil
        let record = Record(name: name, value: value, time: time)
        image.replay(record)
        decision.log(record)
    }
}

struct EffectRecorder: EffectPerformer {
    typealias Logic = Registers

    func perform(_ effect: String, of shard: CoordinatorShard<Registers>) { shard.logic.performed.append(effect) }
}

struct EmptyCluster: ClusterContext {
    let hasSilentPeer = false

    func hasTopic(_ name: String) -> Bool { false }
}

extension EntryReader {
    fileprivate mutating func version(of versions: FormatVersions) throws(EntryCodingError) -> Int {
        let version = Int(try int(UInt8.self))
        guard let level = versions.level(of: version) else { throw EntryCodingError(description: "version \(version) of a register") }
        note(featureLevel: level)
        return version
    }
}
