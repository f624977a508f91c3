import ArgumentParser
import ClusterTools
import KafkaClient

/// The options with which `produce` encodes JSON by a registered schema.
struct EncodingOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Each value is JSON: encode it with this subject's schema.", valueName: "subject")) var valueSubject: String?

    @Option(help: ArgumentHelp("The version of that subject. Default: the latest.", valueName: "number")) var valueVersion: Int?

    @Option(help: ArgumentHelp("The Protobuf message of the values. Default: the first.", valueName: "name")) var valueMessage: String?

    @Option(help: ArgumentHelp("Each key is JSON: encode it with this subject's schema.", valueName: "subject")) var keySubject: String?

    @Option(help: ArgumentHelp("The version of that subject. Default: the latest.", valueName: "number")) var keyVersion: Int?

    @Option(help: ArgumentHelp("The Protobuf message of the keys. Default: the first.", valueName: "name")) var keyMessage: String?

    @OptionGroup var outside: OutsideRegistryOptions

    private var parts: [(name: String, subject: String?, version: Int?, message: String?)] {
        [("key", keySubject, keyVersion, keyMessage), ("value", valueSubject, valueVersion, valueMessage)]
    }

    /// `key`, `value`, both or none.
    var encodedParts: [String] { parts.filter { $0.subject != nil }.map(\.name) }

    func validate() throws {
        for part in parts where part.subject == nil && (part.version != nil || part.message != nil) {
            throw ValidationError("--\(part.name)-version and --\(part.name)-message need --\(part.name)-subject")
        }
    }

    func encoders(_ client: KafkaClient, patience: Duration) async throws -> [SubjectEncoder] {
        let registry =
            try outside.registry().map { RegistryClient($0, patience: patience) } ?? RegistryClient(builtInto: client, patience: patience)
        var encoders: [SubjectEncoder] = []
        for (name, subject, version, message) in parts {
            guard let subject else { continue }
            encoders.append(try await SubjectEncoder(subject, version: version, message: message, isKey: name == "key", registry))
        }
        return encoders
    }
}
