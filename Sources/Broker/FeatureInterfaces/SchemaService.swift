package import Environment
package import Gateway
import KafkaProtocol
package import NIOCore
package import RecordFormats

/// A schema registry, as the HTTP port and other features use it. Any thread.
package protocol SchemaService: AnyObject, SharedPart {
    /// The largest body that `serve` accepts.
    var requestBytesMax: Int { get }

    /// Serves a request of the REST API. It never blocks, and may call `done` before it returns.
    func serve(
        _ method: String, _ target: String, body: ByteBuffer, from caller: RegistryCaller,
        done: @escaping @Sendable (RegistryResponse) -> Void)

    /// - Parameter done: gets whether this node now has everything that was acknowledged before the call.
    func catchUp(done: @escaping @Sendable (Bool) -> Void)

    /// The columns that the current schemas give a topic's values. None has a `reserved` name.
    /// - Returns: a number that changes when the schemas do, and the work of parsing them, which belongs on a worker thread.
    func columns(ofTopic topic: String, reserved: Set<String>) -> (fingerprint: Int64, parse: @Sendable () throws -> any ValueColumns)

    /// The current versions of a topic's two subjects. It parses them, so call it on a worker thread.
    func gatewaySchemas(ofTopic topic: String) throws -> GatewaySchemas

    /// Looks up another registry's versions in this node's copy. The result has their order. Call it on a worker thread.
    func compare(_ versions: [SourceSchema]) -> [SourceSchema.Standing]
}

/// A version in the schema registry of a link's source.
package struct SourceSchema: Sendable {
    package enum Standing: Sendable {
        case present, missing
        /// This cluster has given its id to a different schema.
        case conflicting
    }

    package var subject: String
    package var id: Int32
    package var guid: String

    package init(subject: String, id: Int32, guid: String) {
        self.subject = subject
        self.id = id
        self.guid = guid
    }
}

extension GatewayShared {
    /// nil if no feature provides it.
    package var schemas: (any SchemaService)? { featureParts.lazy.compactMap { $0 as? any SchemaService }.first }
}

/// The authenticated sender of a request to the schema registry.
package struct RegistryCaller: Hashable, Sendable {
    package var principal: Principal
    package var address: String

    package init(_ principal: Principal, at address: String) {
        self.principal = principal
        self.address = address
    }

    package init(of request: Request) { self.init(request.context.principal, at: request.connection.address) }
}
