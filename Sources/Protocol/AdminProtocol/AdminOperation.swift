public import KafkaMessages
public import KafkaProtocol
import NIOCore

/// An operation of MartletAdmin, the private API for what Kafka's protocol lacks. Its fields are in `Schemas/AdminOperations.schema`.
package protocol AdminOperation: WireMessage {
    associatedtype Reply: WireMessage

    /// Identifies the operation on the wire.
    static var name: String { get }
    /// Nil for an operation that is newer than release 0.4.0.
    static var releasedForm: ReleasedForm<Self>? { get }
}

extension AdminOperation {
    package static var releasedForm: ReleasedForm<Self>? { nil }
}

/// Asks a node for its own status. The reply has the layout that the `KafkaClient` library has released, without the brokers.
extension DescribeNode: AdminOperation {
    package typealias Reply = DescribeClusterResponse
    package static let name = "DescribeNode"
}

/// Begins or continues a flush of the archive on one node.
extension FlushArchive: AdminOperation {
    package typealias Reply = FlushArchiveReply
    package static let name = "FlushArchive"
}

/// A request of the schema registry's REST API.
extension CallRegistry: AdminOperation {
    package typealias Reply = CallRegistryReply
    package static let name = "CallRegistry"
}

/// Carries a `MirrorOperation`, in the encoding in which it goes on to the controller.
extension ManageLinks: AdminOperation {
    package typealias Reply = ManageLinksReply
    package static let name = "ManageLinks"
}

/// Plans, starts or cancels the balancing of the cluster. Any node serves it.
extension BalanceCluster: AdminOperation {
    package typealias Reply = BalanceClusterReply
    package static let name = "BalanceCluster"

    /// The values of `action`.
    package enum Action: Int8, Sendable {
        case plan, start, cancel
    }
}

extension MartletAdminRequest: RequestMessage {
    public typealias Response = MartletAdminResponse
    public static let apiKey = MartletAdmin.treatedAs
    public static let wireKey = MartletAdmin.wireKey

    package init<Operation: AdminOperation>(_ operation: Operation) throws(ProtocolError) {
        self.init()
        self.operation = Operation.name
        body = try operation.encodedBody(shortensStrings: false)
    }
}

extension MartletAdminResponse: ThrottledResponse {
    public static let apiKey = MartletAdmin.treatedAs

    /// Shortens strings above Kafka's limit, as every response does.
    package init(_ result: Result<some WireMessage, AdminRefusal>) {
        self.init()
        do {
            body = try result.get().encodedBody(shortensStrings: true)
        } catch {
            let refusal = error as? AdminRefusal ?? AdminRefusal(.unknownServerError, "the reply cannot be encoded: \(error)")
            errorCode = refusal.code
            errorMessage = refusal.message
        }
    }

    package func result<Operation: AdminOperation>(of _: Operation.Type) -> Result<Operation.Reply, AdminRefusal> {
        guard errorCode.isNone else { return .failure(AdminRefusal(errorCode, errorMessage)) }
        do {
            return .success(try Operation.Reply.decode(body, version: 0))
        } catch {
            return .failure(AdminRefusal(.unknownServerError, "the reply cannot be decoded: \(error)"))
        }
    }
}

/// Why an operation has no reply.
package struct AdminRefusal: Error, Equatable {
    /// The node is too old, or lacks the operation's feature.
    package static let unsupported = AdminRefusal(.unsupportedVersion, nil)

    package let code: ErrorCode
    package let message: String?

    package init(_ code: ErrorCode, _ message: String?) {
        self.code = code
        self.message = message
    }
}

extension WireMessage {
    fileprivate func encodedBody(shortensStrings: Bool) throws(ProtocolError) -> ByteBuffer {
        var writer = WireWriter()
        writer.shortensStrings = shortensStrings
        write(to: &writer, version: 0)
        guard let bytes = try writer.take().joined() else { preconditionFailure("an operation must have no file regions") }
        return bytes
    }
}
