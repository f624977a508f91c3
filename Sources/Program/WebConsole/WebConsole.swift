package import AdminAPI
import Authentication
import Authorization
import ClusterMetadata
import ClusterTools
import Environment
import Foundation
package import Gateway
import KafkaClient
import KafkaProtocol
package import Logging
import NIOCore
package import Node
package import NodeConfig
import RecordFormats

/// Controls who may use the web console, and as which user. The cluster then authorizes each operation, because the console connects with
/// that user's credentials.
package actor WebConsole {
    /// A user who has been admitted.
    struct Guest: Sendable {
        var viewer: Viewer
        /// The name of the user's principal; nil without a login as a user.
        var user: String?
        /// Why the user may make no changes; nil if only the cluster's ACLs apply.
        var readOnly: String?
        /// Why the user may not read records; nil if only the cluster's ACLs apply.
        var noRecords: String?
        /// Nil if no outside registry is configured.
        var outside: PermittedSchemas?
        var hasBuiltInRegistry = false

        /// The schemas for one page. The built-in registry is read as the user, and anew for each page, so that its ACLs apply.
        func schemas(_ client: KafkaClient) -> (any SchemaSource)? {
            if let outside { return outside }
            return registry(client)
        }

        /// For finding out whether a topic has subjects.
        func registry(_ client: KafkaClient) -> SchemaCache? {
            outside?.registry ?? (hasBuiltInRegistry ? SchemaCache(builtInto: client) : nil)
        }
    }

    /// What a page must know before it shows anything.
    struct Welcome: Encodable {
        var isAdmitted: Bool
        var isLoggedIn: Bool
        /// The credentials that a login requires.
        var asksForToken: Bool
        var mechanisms: [String]
        /// The following fields are set only for an admitted user.
        var user: String?
        var readOnly: String?
        var node: Int32?
        var version: String?
        /// Whether the node has an authorizer.
        var enforcesRules: Bool?
    }

    struct Credentials: Decodable {
        var token: String?
        var user: String?
        var password: String?
        var mechanism: String?
    }

    private struct Session {
        var viewer: Viewer
        var user: String?
        /// The admin token with which the session began. The session ends when that token is replaced.
        var authorization: String?
        var validity: LoginValidity
        var end: ContinuousClock.Instant
    }

    private static let sessionAgeMax: Duration = .seconds(12 * 3600)
    /// At the limit, the oldest session ends.
    private static let sessionsMax = 256
    /// The limit of concurrent requests; more are rejected. A connection limit is not enough, because work can outlive its connection.
    private static let requestsMax = 32

    let logger: Logger
    let audit: AuditLog?
    private let access: AdminAccess
    private let target: Viewer.ConnectionTarget?
    /// Empty if the console's listener does not use SASL.
    private let mechanisms: [LoginMechanism]
    /// Nil if the console's listener accepts no OAuth tokens.
    private let tokens: ProviderTokens?
    private let anonymous: Viewer?
    /// Whether everybody may do what a Kafka client without credentials may (`admin.security=open-console`).
    let isOpen: Bool
    /// Whether `/metrics` would still be served to a Prometheus without a token after `admin.token` is set.
    private let metricsAreOpen: Bool
    /// The setting without which logged-in users may make no changes; nil if they may.
    private let listenerSetting: String?
    /// The host names that requests may use; nil for any, because a token or TLS keeps other sites out.
    private let hosts: Set<String>?
    private let registry: SchemaCache?
    private var node: Node?
    private var sessions: [String: Session] = [:]
    private var requests = 0

    package init(_ console: ConsoleOptions, of options: ServeOptions, access: AdminAccess, audit: AuditLog?, logger: Logger) {
        let isOpen = options.admin.consoleIsOpen && console.listener?.login == nil
        let access = isOpen ? AdminAccess() : access
        self.isOpen = isOpen
        self.access = access
        metricsAreOpen = options.admin.metricsAreOpen
        self.logger = logger
        self.audit = audit
        func advertised(_ listener: ListenerOptions) -> HostPort {
            listener.advertisedAddress(hostName: ProcessInfo.processInfo.hostName).address
        }
        let target = console.listener.map { listener in
            let address = advertised(listener)
            return Viewer.ConnectionTarget(
                address: BrokerAddress(host: address.host, port: Int(address.port)),
                dialler: listener.security == .plaintext ? nil : console.dialler)
        }
        self.target = target
        registry = console.registry.map(SchemaCache.init)
        mechanisms = console.listener?.login?.mechanisms ?? []
        tokens = console.listener?.login?.tokens
        anonymous = console.listener?.login == nil ? target.map { Viewer($0, login: nil) } : nil
        let needsSetting = console.listener?.login == nil && !console.tokenAllowsChanges
        listenerSetting = needsSetting ? "console.listener=\(console.listener?.name ?? "")" : nil
        let names = ["localhost", options.admin.listen.host] + options.listeners.map { advertised($0).host }
        hosts = access.token == nil && options.admin.tls == nil ? Set(names.map { $0.lowercased() }) : nil
    }

    /// Starts serving. Call it once the node accepts clients.
    package func open(_ node: Node) { self.node = node }

    /// Closes the console's connections, which would otherwise delay the node's shutdown.
    package func close() async {
        node = nil
        await anonymous?.close()
        for session in sessions.values { await session.viewer.close() }
    }

    /// Runs `work` unless too many requests are in progress.
    func limited<Value: Sendable>(_ work: @Sendable () async throws -> Value) async throws -> Value {
        guard requests < Self.requestsMax else {
            throw ConsoleProblem(.unavailable, "the console is already handling \(Self.requestsMax) requests")
        }
        requests += 1
        defer { requests -= 1 }
        return try await work()
    }

    // MARK: Who is let in

    func admit(_ request: ConsoleRequest) throws -> Guest {
        let node = try serving(request).node
        guard var guest = guest(request, node) else { throw ConsoleProblem(.needsLogin, "log in first") }
        if let registry { guest.outside = PermittedSchemas(registry: registry, rights: Self.rights(of: guest.user, node)) }
        guest.hasBuiltInRegistry = node.configuration.servesRegistry
        return guest
    }

    func welcome(_ request: ConsoleRequest) throws -> Welcome {
        let node = try serving(request).node
        let isAtPort = access.admits(authorization: request.authorization, hasCertificate: request.hasCertificate)
        var welcome = Welcome(
            isAdmitted: false, isLoggedIn: session(of: request) != nil,
            asksForToken: access.token != nil && (!isAtPort || mechanisms.isEmpty), mechanisms: mechanisms.map(\.name))
        guard let guest = guest(request, node) else { return welcome }
        welcome.isAdmitted = true
        welcome.user = guest.viewer.login?.user
        welcome.readOnly = guest.readOnly
        welcome.node = node.configuration.id.rawValue
        welcome.version = Release.version
        welcome.enforcesRules = node.configuration.authorization != nil
        return welcome
    }

    private func serving(_ request: ConsoleRequest) throws -> (node: Node, target: Viewer.ConnectionTarget) {
        // Any site can point its own name at this address, and a browser then treats the console as that site's origin (DNS rebinding).
        if let hosts, !hosts.contains(request.host), IPAddress(request.host) == nil {
            throw ConsoleProblem(
                .forbidden,
                "this node is not known as \(request.host): use its address or its advertised name, or set admin.token [unknown_host_name]")
        }
        // [console_without_listener] The web console has no listener that it may use. Remedy: Add a SASL listener, or name one in
        // `console.listener`.
        guard let target else {
            throw ConsoleProblem(
                .forbidden,
                "the console has no listener to connect through: it has no client certificate, and does not use a listener that is more restricted "
                    + "than the admin port. Add a listener with SASL authentication (SASL_SSL), or name one in console.listener "
                    + "[console_without_listener]")
        }
        guard let node else { throw ConsoleProblem(.unavailable, "the node is starting or stopping") }
        return (node, target)
    }

    private func session(of request: ConsoleRequest) -> Session? {
        guard let node, let id = request.session, let session = sessions[id] else { return nil }
        guard session.end > .now, session.validity.holds(node.gateway.metadata.current) else {
            sessions[id] = nil
            return nil
        }
        if let token = session.authorization { return access.admits(authorization: token, hasCertificate: false) ? session : nil }
        return access.admits(authorization: request.authorization, hasCertificate: request.hasCertificate) ? session : nil
    }

    private func guest(_ request: ConsoleRequest, _ node: Node) -> Guest? {
        if let session = session(of: request) {
            let bound = Self.addressBinding(of: session.viewer.login, node)
            let advice = listenerSetting.map { "to allow changes with the admin token, set \($0) and restart the node" }
            return Guest(viewer: session.viewer, user: session.user, readOnly: bound ?? advice, noRecords: bound)
        }
        guard let anonymous, access.admits(authorization: request.authorization, hasCertificate: request.hasCertificate) else { return nil }
        let bound = Self.addressBinding(of: nil, node)
        if isOpen { return Guest(viewer: anonymous, readOnly: bound, noRecords: bound) }
        let missing = (access.token == nil ? ["admin.token"] : []) + (listenerSetting.map { [$0] } ?? [])
        let how =
            (missing.isEmpty ? "" : "set \(missing.joined(separator: " and ")), restart the node, and ") + "log in with the admin token"
        let metrics = access.token == nil && !metricsAreOpen ? ". Also set admin.security=open-metrics, or Prometheus needs the token" : ""
        return Guest(viewer: anonymous, readOnly: "to make changes, \(how)\(metrics)", noRecords: bound)
    }

    /// Why a user whose ACLs name hosts is restricted; nil for other users. The cluster sees the node's address and not the browser's, so
    /// it would apply those ACLs to the wrong address.
    private static func addressBinding(of login: ClientLogin?, _ node: Node) -> String? {
        guard let settings = node.gateway.localNode.authorization(in: node.gateway.metadata.current), !settings.isTrial else { return nil }
        let all = node.gateway.metadata.current.acls
        let principal = Name("User:\(login?.user ?? "ANONYMOUS")")
        // Only the listener knows the principal of an OAuth token.
        let isKnown = login?.mechanism != .oauthBearer
        if isKnown, settings.superUsers.contains(principal) { return nil }
        let rules = isKnown ? Array(all.rules(of: principal)) + Array(all.rules(of: AccessRule.everybody)) : all.inOrder
        guard rules.contains(where: { $0.host.text != "*" }) else { return nil }
        return
            "this user's ACLs depend on the client's address, but the console connects from the node's: it shows no records and makes no changes"
    }

    /// ACLs that name a host do not count: their users see no records in the console, and make no changes.
    private static func rights(of user: String?, _ node: Node) -> Rights {
        let image = node.gateway.metadata.current
        guard let settings = node.gateway.localNode.authorization(in: image), !settings.isTrial else { return .all }
        var authorizer = Authorizer(settings)
        return authorizer.rights(of: Name("User:\(user ?? "ANONYMOUS")"), at: "", by: image.acls, version: image.aclsVersion)
    }

    // MARK: Sessions

    /// - Returns: the id of the session.
    func logIn(_ credentials: Credentials, _ request: ConsoleRequest) async throws -> String {
        let (node, target) = try serving(request)
        let token = access.token == nil ? nil : credentials.token.map { "Bearer \($0)" }
        guard access.admits(authorization: token ?? request.authorization, hasCertificate: token == nil && request.hasCertificate) else {
            throw ConsoleProblem(.needsLogin, access.token == nil ? "this port requires a client certificate" : "the admin token is wrong")
        }
        let viewer: Viewer
        var validity = LoginValidity.untilRestart
        if let anonymous {
            guard token != nil else {
                throw ConsoleProblem(.needsLogin, "this console has no user logins: log in with the token in admin.token")
            }
            viewer = anonymous
        } else {
            viewer = Viewer(target, login: try login(credentials))
            validity = LoginValidity(viewer.login, node.gateway.metadata.current)
            _ = try await viewer.change { try await $0.cluster() }
        }
        var user = viewer.login?.user
        if let login = viewer.login, login.mechanism == .oauthBearer, let tokens,
            case .success(let bearer) = Result(catching: { try tokens.bearer(of: login.password, at: node.environment.clock.wallTime) })
        {
            user = bearer.name
        }
        sessions = sessions.filter { $0.value.end > .now }
        if sessions.count >= Self.sessionsMax, let oldest = sessions.min(by: { $0.value.end < $1.value.end }) { sessions[oldest.key] = nil }
        let id = Data((0..<32).map { _ in UInt8.random(in: 0...255) }).base64EncodedString()
        sessions[id] = Session(viewer: viewer, user: user, authorization: token, validity: validity, end: .now + Self.sessionAgeMax)
        return id
    }

    /// Nil if the session has only the admin token.
    func user(ofSession id: String) -> String? { sessions[id]?.user }

    func logOut(_ request: ConsoleRequest) { if let id = request.session { sessions[id] = nil } }

    private func login(_ credentials: Credentials) throws -> ClientLogin {
        guard let mechanism = mechanisms.first(where: { $0.name == credentials.mechanism ?? $0.name }) else {
            throw ConsoleProblem(.badRequest, "the supported SASL mechanisms are \(mechanisms.map(\.name).joined(separator: ", "))")
        }
        guard let user = mechanism == .oauthBearer ? "a token's user" : credentials.user, let password = credentials.password,
            !user.isEmpty, !password.isEmpty, !(user + password).utf8.contains(0)
        else { throw ConsoleProblem(.needsLogin, "a user and a password are needed") }
        return ClientLogin(user: user, password: password, mechanism: mechanism)
    }
}
