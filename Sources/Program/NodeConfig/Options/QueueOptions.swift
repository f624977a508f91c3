package import SeaweedMQ

/// The SeaweedMQ servers to which topics with `seaweedmq.topic` are published.
package struct QueueOptions: Equatable {
    package let broker: ServerAddress
    package let filer: ServerAddress

    /// - Returns: nil if SeaweedMQ is not configured.
    static func read(_ settings: [Setting]) throws(ConfigurationError) -> QueueOptions? {
        func address(_ key: OwnKey) throws(ConfigurationError) -> (setting: Setting, ServerAddress)? {
            guard let setting = settings.first(where: { $0.key == key.rawValue && !$0.value.isEmpty }) else { return nil }
            guard let address = ServerAddress(setting.value) else { throw ConfigurationError(setting, allowed: key.about.allowed) }
            return (setting, address)
        }
        switch (try address(.queueBroker), try address(.queueFiler)) {
        case (let broker?, let filer?): return QueueOptions(broker: broker.1, filer: filer.1)
        case (nil, nil): return nil
        case (let alone?, nil), (nil, let alone?):
            let missing: OwnKey = alone.setting.key == OwnKey.queueBroker.rawValue ? .queueFiler : .queueBroker
            throw ConfigurationError(alone.setting, "\(alone.setting.key) is set, but \(missing.rawValue) is not: both are needed")
        }
    }
}
