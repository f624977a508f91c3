import AdminProtocol
import FeatureInterfaces
import Gateway
import KafkaMessages
import NIOCore
import RecordFormats

/// Lets the commands and the console reach the registry with the address and the credentials that they already have. ``RegistryGate``
/// audits its changes, like those of the REST API.
struct CallRegistryHandler: AdminHandler, Unaudited {
    static let access = OperationAccess.checkedByHandler

    let runtime: CoreRuntime
    let registry: RegistryGate

    func handle(_ call: CallRegistry, _ request: Request, respond: @escaping (CallRegistryReply) -> Void) {
        _ = runtime.ask { deliver in
            registry.serve(call.method, call.target, body: call.body, from: RegistryCaller(of: request)) { response in
                var reply = CallRegistryReply()
                reply.status = Int16(clamping: response.status)
                reply.body = ByteBuffer(string: response.body)
                deliver(reply)
            }
            return {}
        } done: { (reply: CallRegistryReply) in
            respond(reply)
        }
    }
}
