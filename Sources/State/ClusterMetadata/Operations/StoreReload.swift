/// Kafka reloads a listener's key store or trust store when a request sets its location to the current path (KIP-226). A node here watches
/// its files, so that request succeeds and stores nothing.
enum StoreReload {
    /// The names under which a node's settings have a listener's own paths, by Kafka's names.
    private static let ownNames = [
        BrokerConfigs.sslKeystoreLocation.name: "tls.certificate", BrokerConfigs.sslTruststoreLocation.name: "tls.ca",
    ]

    /// - Parameter staticConfigs: those of the node whose settings the operation changes; nil if it is for any other resource.
    /// - Throws: if the operation names another path, which needs a restart.
    static func isRequested(by operation: ConfigOperation, staticConfigs: [String: String]?) throws(OperationError) -> Bool {
        guard let staticConfigs, operation.verb == .set, let key = ListenerKey(operation.name), let ownName = ownNames[key.setting] else {
            return false
        }
        let current = staticConfigs["listener.name.\(key.listener).\(ownName)"] ?? staticConfigs[key.setting]
        guard let current, operation.value == current else {
            throw OperationError(
                .invalidRequest,
                "Cannot update these configs dynamically: [\(operation.name)]. Replace the file at its path, and the node reloads it")
        }
        return true
    }
}
