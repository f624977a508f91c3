package import HashTreeCollections
import KafkaProtocol

/// Topics by name. Copies share structure.
///
/// Lookups compare bytes, because `String` treats the Kelvin sign (U+212A) as equal to the letter K.
package struct TopicTable: Sendable {
    private var records = TreeDictionary<String, TopicRecord>()

    /// The sum of ``largeBytes(of:)`` over all topics.
    package private(set) var largeConfigBytes = 0

    init() {}

    /// Bytes of a topic's setting values beyond the first KiB, which is more than a topic usually has.
    static func largeBytes(of configs: [String: String]?) -> Int { max(0, (configs?.values.reduce(0) { $0 + $1.utf8.count } ?? 0) - 1024) }

    package var count: Int { records.count }
    package var isEmpty: Bool { records.isEmpty }
    /// In no order.
    package var values: TreeDictionary<String, TopicRecord>.Values { records.values }
    /// In no order.
    package var keys: TreeDictionary<String, TopicRecord>.Keys { records.keys }

    package internal(set) subscript(_ name: String) -> TopicRecord? {
        get {
            guard let record = records[name], record.name.hasSameBytes(as: name) else { return nil }
            return record
        }
        set {
            largeConfigBytes += Self.largeBytes(of: newValue?.configs) - Self.largeBytes(of: records[name]?.configs)
            records[name] = newValue
        }
    }

    mutating func remove(_ name: String) -> TopicRecord? {
        let removed = records.removeValue(forKey: name)
        largeConfigBytes -= Self.largeBytes(of: removed?.configs)
        return removed
    }
}
