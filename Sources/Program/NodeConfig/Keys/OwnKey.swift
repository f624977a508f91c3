/// Martlet's own settings. The raw value is the key in the configuration file. The flag is that key with a `--` prefix and dashes for dots.
/// The environment variable is the key in upper case with a `MARTLET_` prefix.
package struct OwnKey: RawRepresentable, Hashable, Sendable {
    package enum ValueKind: Sendable {
        case text(_ placeholder: String)
        case int(_ placeholder: String)
        case file, directory, boolean
        /// A boolean that is false by default. Its flag takes no value.
        case flag

        /// Stands for the value in the help.
        package var placeholder: String {
            switch self {
            case .text(let placeholder), .int(let placeholder): placeholder
            case .file: "file"
            case .directory: "dir"
            case .boolean, .flag: "boolean"
            }
        }

        var type: String {
            switch self {
            case .text, .file, .directory: "string"
            case .int: "int"
            case .boolean, .flag: "boolean"
            }
        }
    }

    enum Trait {
        /// A new node of the cluster needs the setting too, so DescribeConfigs lists it.
        case shared
        /// AlterConfigs can change it under its Kafka name.
        case live
    }

    package let rawValue: String
    package let value: ValueKind
    let traits: Set<Trait>
    /// The Kafka settings that are aliases of this key.
    let kafkaNames: [String]
    /// The default, as a literal value or a description. Nil if there is none.
    package let standard: String?
    let allowed: String
    package let documentation: String

    init(
        _ name: String, _ value: ValueKind, _ traits: Set<Trait> = [], kafka: [String] = [], standard: String? = nil, allowed: String,
        _ documentation: String
    ) {
        rawValue = name
        self.value = value
        self.traits = traits
        kafkaNames = kafka
        self.standard = standard
        self.allowed = allowed
        self.documentation = documentation
    }

    package init?(rawValue: String) {
        guard let key = Self.allCases.first(where: { $0.rawValue == rawValue }) else { return nil }
        self = key
    }

    package var environmentName: String { "MARTLET_" + rawValue.uppercased().replacing("-", with: "_").replacing(".", with: "_") }

    /// The flag of `martlet serve` that sets this key.
    package var flagName: String { "--" + rawValue.replacing(".", with: "-") }

    private static let byKafkaName = Dictionary(uniqueKeysWithValues: allCases.flatMap { key in key.kafkaNames.map { ($0, key) } })

    /// The key for which a Kafka setting is an alias; nil if it is not an alias.
    init?(kafka name: String) {
        guard let key = Self.byKafkaName[name] else { return nil }
        self = key
    }
}
