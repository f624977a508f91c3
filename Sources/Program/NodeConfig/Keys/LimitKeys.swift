import AllFeatures
package import Environment
import Node

/// The node's configurable limits, by setting name. Limits for which Kafka has a name are in `BrokerConfigs` instead.
package enum LimitKeys {
    package static let all = Dictionary(uniqueKeysWithValues: ([keys] + allFeatures.map { $0.limitKeys }).joined().map { ($0, $1) })

    /// Descriptions of the defaults that depend on the machine.
    static let standardsInWords = [memory: "a quarter of the memory of the machine or container"]
    package static let memory = "limits.memory.bytes-max"

    /// Sets a limit.
    /// - Returns: false if the key does not name a limit.
    static func set(_ setting: Setting, in limits: inout Limits) throws(ConfigurationError) -> Bool {
        guard let place = all[setting.key]?.place else { return false }
        func number(_ value: Int?) throws(ConfigurationError) -> Int {
            guard let value else { throw ConfigurationError(setting, allowed: place.allowed) }
            return value
        }
        switch place {
        case .bytes(let path): limits[keyPath: path] = try number(ByteSize(setting.value)?.bytes)
        case .bytes64(let path): limits[keyPath: path] = Int64(try number(ByteSize(setting.value)?.bytes))
        case .count(let path): limits[keyPath: path] = try number(positive(setting.value))
        case .duration(let path): limits[keyPath: path] = .milliseconds(try number(positive(setting.value)))
        }
        return true
    }

    private static func positive(_ text: String) -> Int? { Int(text).flatMap { $0 >= 1 && $0 < 1 << 53 ? $0 : nil } }
}

extension LimitKey.Place {
    var allowed: String {
        switch self {
        case .bytes, .bytes64: "bytes, for instance 65536 or 64MiB"
        case .count: "a number, 1 or more"
        case .duration: "milliseconds, 1 or more"
        }
    }

    /// This limit's value in `limits`, formatted as in a configuration file.
    func text(in limits: Limits) -> String {
        switch self {
        case .bytes(let path): ByteSize(bytes: limits[keyPath: path]).description
        case .bytes64(let path): ByteSize(bytes: Int(limits[keyPath: path])).description
        case .count(let path): "\(limits[keyPath: path])"
        case .duration(let path): "\(limits[keyPath: path].nanosecondsSaturating / 1_000_000)"
        }
    }
}
