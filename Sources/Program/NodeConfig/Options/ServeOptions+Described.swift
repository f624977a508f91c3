extension ServeOptions {
    /// The settings that DescribeConfigs lists besides Kafka's, from which `martlet cluster add-node` builds its command. A secret is
    /// empty.
    package var describedSettings: [String: String] {
        // Only known keys are listed: an unknown one may hold a secret.
        let ofListeners = (listeners.map(\.name) + ["peers"]).flatMap { listener in
            ListenerSettings.effective.map { ListenerSettings.key($0, of: listener) }
        }
        let shared = OwnKey.allCases.filter { $0.traits.contains(.shared) }
        let listed = Set(ofListeners + shared.map(\.rawValue) + ["controller.listener.names"]).union(TLSSource.textKeys.values)
        var described: [String: String] = [:]
        for setting in given where !setting.value.isEmpty {
            let key = ListenerSettings.canonical(setting.key)
            if listed.contains(key) { described[key] = setting.isSecret ? "" : setting.value }
        }
        return described
    }
}
