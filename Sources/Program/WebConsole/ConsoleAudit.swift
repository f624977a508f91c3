import AdminAPI
import Environment
import Foundation
import Gateway

// The console's events in the audit log. They have the browser's address, whereas the console's requests to the cluster have the node's.

extension AuditEvent {
    /// What the JSON of an action names. Its other fields may hold passwords and records.
    private struct Target: Decodable {
        var topic: String?
        var group: String?
        var user: String?
        var subject: String?
        var id: String?
        var query: [String: String]?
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
        if case .success(let target) = Result(catching: { try JSONDecoder().decode(Target.self, from: body) }) {
            let names = [
                ("group", target.group ?? target.query?["name"]), ("topic", target.topic), ("user", target.user),
                ("subject", target.subject), ("transactional id", target.id),
            ]
            if case (let type, let name?)? = names.first(where: { $0.1 != nil }) { resource = (type, name) }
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
