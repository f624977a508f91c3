package import Environment
package import RecordFormats

/// A feature that serves the files of SeaweedMQ to links. Without one, the server connects to no source.
package protocol ImportingFeature {
    static var importer: any ImportServer.Type { get }
}

/// Presents `ImportFiles` to the node's links as a Kafka cluster. Confined to the thread of the files.
package protocol ImportServer: AnyObject, SendableMetatype {
    init(_ files: any ImportFiles, registry: any ImportRegistry)
    func connect(to address: SourceAddress, closed: @escaping (SourceFailure) -> Void) -> any ImportSession
}

/// This cluster's schema registry. Confined to the thread of the `ImportFiles`, on which it later calls each `done` once.
package protocol ImportRegistry: AnyObject {
    /// - Parameter done: gets all versions that were registered before the call.
    func schemas(ofTopic topic: String, done: @escaping ImportDone<GatewaySchemas>)
}
