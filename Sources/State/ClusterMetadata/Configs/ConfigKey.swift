import Environment

/// The declaration of a setting that has an effect: its name, type, unit and default. Code reads the setting only through its key, and the
/// tables of ``BrokerConfigs`` and ``TopicConfigs`` list the keys' definitions. `scripts/checks/settings` fails if nothing reads a key.
package final class ConfigKey<Definition: Sendable, Value: Sendable>: Sendable {
    package let name: String
    /// The setting's row in its table.
    package let definition: Definition
    package let defaultValue: Value
    let type: ConfigType<Value>

    init(_ definition: Definition, _ config: ConfigDefinition, _ type: ConfigType<Value>) {
        guard let defaultValue = config.defaultValue.map(type.parse) ?? type.unset else {
            violated("\(config.name) must have a default of its type")
        }
        self.name = config.name
        self.definition = definition
        self.defaultValue = defaultValue
        self.type = type
    }

    /// The value that a text stands for; nil if there is no text, or it is not of the setting's type.
    package func parse(_ text: String?) -> Value? { text.flatMap(type.parse) }

    /// The value that a text stands for, or else the default.
    package func value(of text: String?) -> Value { parse(text) ?? defaultValue }

    /// The value among settings by name, or else the default.
    package func value(in configs: [String: String]) -> Value { value(of: configs[name]) }
}

package typealias BrokerKey<Value: Sendable> = ConfigKey<ConfigDefinition, Value>
package typealias TopicKey<Value: Sendable> = ConfigKey<TopicConfigs.Definition, Value>

/// Connects the type that DescribeConfigs reports for a setting with the Swift type, and the unit, in which code reads it.
struct ConfigType<Value: Sendable>: Sendable {
    let kind: ConfigKind
    /// The value of a setting that has no default and is not set. nil: a setting of this type must have a default.
    let unset: Value?
    let parse: @Sendable (String) -> Value?

    init(_ kind: ConfigKind, unset: Value? = nil, parse: @escaping @Sendable (String) -> Value?) {
        self.kind = kind
        self.unset = unset
        self.parse = parse
    }
}

extension ConfigType<Bool> {
    static var boolean: Self { Self(.boolean) { Bool($0.lowercased()) } }
}

extension ConfigType<Int> {
    static var int: Self { Self(.int) { Int($0) } }
}

extension ConfigType<Int32> {
    static var int32: Self { Self(.int) { Int32($0) } }
}

extension ConfigType<Int?> {
    static var optionalInt: Self { Self(.int, unset: .some(nil)) { Int($0).map(Optional.some) } }
}

extension ConfigType<Int64> {
    static var long: Self { Self(.long) { Int64($0) } }
}

extension ConfigType<Double> {
    static var double: Self { Self(.double) { Double($0) } }
}

extension ConfigType<String> {
    static var string: Self { Self(.string, unset: "") { $0 } }
    static var password: Self { Self(.password, unset: "") { $0 } }
}

extension ConfigType<[String]> {
    static var list: Self { Self(.list, unset: []) { ConfigKind.list($0) } }
}

extension ConfigType<Duration> {
    static func milliseconds(_ kind: ConfigKind) -> Self { Self(kind) { Int64($0).map { Duration.milliseconds($0) } } }
    static var seconds: Self { Self(.int) { Int32($0).map { Duration.seconds($0) } } }
    static var minutes: Self { Self(.int) { Int32($0).map { Duration.seconds(Int64($0) * 60) } } }
}
