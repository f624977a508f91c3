import AdminAPI
import Environment
import Foundation
import Gateway
import RecordFormats

// The console's events in the audit log. They have the browser's address, whereas the console's requests to the cluster have the node's.

extension AuditEvent {
    /// The type of an action's resource, and the path to its name in the JSON. The other fields may hold passwords and records.
    private static func target(of action: String) -> (type: String, path: [String])? {
        switch action {
        case "create-topic", "delete-topic", "add-partitions", "configure-topic", "produce", "resend", "delete-records":
            ("topic", ["topic"])
        case "reset-offsets", "redrive", "delete-group", "delete-offsets": ("group", ["group"])
        case "rewind-offsets": ("group", ["query", "name"])
        case "register-schema": ("subject", ["subject"])
        case "abort-transaction": ("transactional id", ["id"])
        case "set-password", "delete-user": ("user", ["user"])
        default: nil
        }
    }

    /// - Parameter error: nil after a success. The user is otherwise only claimed.
    init(loginOf user: String?, _ request: ConsoleRequest, error: (any Error)?) {
        // The cause may quote the request, or a token.
        let refusal = error.map { "HTTP \(ConsoleProblem($0).status.rawValue)" }
        self.init(authentication: "Console", of: Client(user, request), refusal: refusal)
    }

    /// - Parameter result: the description of what was done.
    init(action request: ConsoleRequest, _ body: Data, by user: String?, _ result: Result<String, any Error>) {
        self.init(.change, "Console \(request.name.prefix(bytesMax: 32))", by: Client(user, request))
        var resource = (type: "cluster", name: "")
        if let (type, path) = Self.target(of: request.name),
            case .success(let json) = Result(catching: { try JSONValue(parsing: ArraySlice(body)) })
        {
            resource = (type, path.reduce(Optional(json)) { $0?[$1] }?.string ?? "")
        }
        switch result {
        case .success(let done): add(resource.type, resource.name, .succeeded, [done])
        case .failure(let partial as PartialChange): add(resource.type, resource.name, .partial, [partial.done])
        case .failure(let error):
            let status = ConsoleProblem(error).status.rawValue
            add(resource.type, resource.name, Outcome(httpStatus: status), error: "HTTP \(status)")
        }
    }
}

extension AuditEvent.Client {
    /// - Parameter user: nil with only the admin token, or with no credentials.
    fileprivate init(_ user: String?, _ request: ConsoleRequest) {
        self.init("\(user.map { Principal(name: $0) } ?? .anonymous)", at: request.address, on: "console")
    }
}
