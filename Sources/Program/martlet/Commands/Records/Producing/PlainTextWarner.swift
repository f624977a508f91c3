import Browsing
import ClusterTools
import KafkaClient

/// Warns once for each topic whose keys or values have a subject in the registry, before `produce` writes plain text there.
///
/// It reads no records. A fetch can wait for a quota or for tiered storage, and binary data can look like a schema id.
struct PlainTextWarner {
    private let client: KafkaClient
    private let outside: OutsideRegistryOptions
    private var unchecked: [String: [RecordPart]] = [:]

    init(_ client: KafkaClient, outside: OutsideRegistryOptions) {
        self.client = client
        self.outside = outside
    }

    /// A check that fails does not keep the records from being sent.
    mutating func check(_ records: [ProducerRecord], for topic: String) async throws {
        let open = unchecked[topic] ?? RecordPart.allCases
        let plain = try open.filter { try RecordRuns.hasPlain($0, in: records) }
        guard !plain.isEmpty else { return }
        unchecked[topic] = open.filter { !plain.contains($0) }
        do {
            let parts = try await withSideClient(of: client) { [outside] side in
                var found: [RecordPart] = []
                guard let registry = try await outside.cache(side) else { return found }
                for part in plain where try await registry.hasSubject(for: part, of: topic) { found.append(part) }
                return found
            }
            for part in parts {
                let name = part.rawValue
                Console.note(
                    "warning: \(PlainTextCheck.problem(with: part, of: topic)). "
                        + "The \(name)s are sent as they are; --\(name)-subject encodes JSON with a subject's schema")
            }
        } catch {
            Console.note("it is not known whether \(topic) has a schema: \(error)")
        }
    }
}
