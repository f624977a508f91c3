import ClusterMetadata
import DisplayText

/// Where a setting was read.
package enum SettingSource: Hashable, CustomStringConvertible {
    case file(String)
    case environment(String)
    case flag(String)

    package var description: String {
        switch self {
        case .file(let path): path
        case .environment(let name): "environment variable \(name)"
        case .flag(let name): name
        }
    }
}

/// A key and its value as the user wrote them, and their source.
package struct Setting: Hashable {
    package var key: String
    package var value: String
    package var source: SettingSource
    /// Whether releases up to 0.2.0 did not read its source. Such a setting must not break a node that ran with them.
    var wasIgnoredBefore = false
    /// The value as it was written, if a config provider has replaced references in it. Messages show it instead of the result.
    var unresolvedValue: String?

    package init(key: String, value: String, source: SettingSource) {
        self.key = key
        self.value = value
        self.source = source
    }

    /// A setting that follows from this one, with the same source.
    func with(_ key: String, _ value: String) -> Setting {
        var setting = self
        setting.key = key
        setting.value = value
        return setting
    }

    /// The value for log messages, with secrets hidden.
    package var shownValue: String { isHidden ? "[hidden]" : (unresolvedValue ?? value).hidingURLSecrets }

    /// Nobody knows which settings of Kafka's plug-ins hold secrets. That includes the parameters of config providers.
    var isHidden: Bool { isSecret || isOfPlugIn || ConfigProviders.isOwn(key) && key.contains(".param.") }

    /// Whether it configures one of Kafka's plug-ins, and so has no effect here.
    var isOfPlugIn: Bool { KafkaOnly.isOfPlugIn(ListenerSettings.split(key)?.key ?? key) || key.contains(".confluent.") }

    var isSecret: Bool {
        if key == OwnKey.archiveProxy.rawValue || key == OwnKey.registryURL.rawValue { return value.contains("@") }
        return BrokerConfigs.definition(key)?.isSensitive ?? false || Self.secretEndings.contains(where: key.hasSuffix)
    }

    private static let secretEndings = [
        "password", "passphrase", "token", "jaas.config", "secret", "secret.key", "master.key", "keystore.key",
        "keystore.certificate.chain", "truststore.certificates",
    ]
}

/// An invalid configuration. The message names the source, the setting and the valid values.
package struct ConfigurationError: Error, Hashable, CustomStringConvertible {
    package var description: String

    package init(_ description: String) { self.description = description }

    init(_ setting: Setting, allowed: String) {
        description = "\(setting.source): \(setting.key)=\(setting.shownValue) is not valid: expected \(allowed)"
    }

    init(_ setting: Setting, _ why: String) {
        let hidesValue = setting.unresolvedValue != nil && !setting.value.isEmpty
        description = "\(setting.source): \(hidesValue ? why.replacing(setting.value, with: setting.shownValue) : why)"
    }
}
