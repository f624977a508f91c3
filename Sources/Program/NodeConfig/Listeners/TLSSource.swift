/// A certificate, a key or the trusted CAs, from a setting that names a file or from one that holds the PEM text (KIP-651).
struct TLSSource {
    /// The setting for the text, by the setting for the file.
    static let textKeys = [
        OwnKey.tlsCertificate.rawValue: "ssl.keystore.certificate.chain", OwnKey.tlsKey.rawValue: "ssl.keystore.key",
        OwnKey.tlsCA.rawValue: "ssl.truststore.certificates",
    ]

    let setting: Setting
    /// Nil for a file.
    let text: [UInt8]?

    /// The path of a file. A text goes by the name of its setting, which is what messages then show.
    var name: String { text == nil ? setting.value : setting.key }

    static func isText(_ key: String) -> Bool { textKeys.values.contains(key) }

    /// The setting itself, and the one that gives the same thing in the other form.
    static func forms(of key: String) -> [String] {
        textKeys.first { $0.key == key || $0.value == key }.map { [$0.key, $0.value] } ?? [key]
    }
}

extension ListenerSettings {
    /// A listener's own setting overrides the general one, in either form.
    func source(_ key: OwnKey, of listener: String) throws(ConfigurationError) -> TLSSource? {
        for prefix in [Self.key("", of: listener), ""] {
            let file = settings[prefix + key.rawValue]
            if let textKey = TLSSource.textKeys[key.rawValue], let text = settings[prefix + textKey] {
                if let file { throw ConfigurationError(text, "\(text.key) and \(file.key) are alternatives: set only one of them") }
                return TLSSource(setting: text, text: Array(text.value.utf8))
            }
            if let file { return TLSSource(setting: file, text: nil) }
        }
        return nil
    }
}
