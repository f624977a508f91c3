import ClusterMetadata
import Environment
import FeatureInterfaces
import Foundation
import Gateway
import Metrics
import NIOCore
import NIOHTTP1
import PrometheusText
import RecordFormats

/// Authenticates the HTTP requests of the schema registry, and passes them to the node's `SchemaService`.
final class RegistryRouter: HTTPRouter {
    private typealias Respond = @Sendable (RegistryResponse) -> Void

    private static let mediaType = "application/vnd.schemaregistry.v1+json"

    let limits: AdminLimits
    let slots: NIOLoopBoundBox<AdminSlots>
    let streams: NIOLoopBoundBox<Int>
    private let counters: NIOLoopBoundBox<[Int: Counter]>
    private let loop: any EventLoop
    private let gateway: GatewayShared
    private let hosts: AdminHosts?
    private let logins: RequestLogins?

    init(_ configuration: RegistryServer.Configuration, gateway: GatewayShared, loop: any EventLoop) {
        var limits = AdminLimits()
        // Leave most descriptors to Kafka's clients and to segment files.
        limits.connectionsMax = min(1024, max(limits.connectionsMax, gateway.localNode.limits.recordLog.descriptorsMax / 8))
        if let registry = gateway.schemas { limits.bodyBytesMax = registry.requestBytesMax }
        // An OAuth token may have 64 KiB, as on a Kafka listener.
        limits.headerBytesMax = 65 << 10
        limits.headBytesMax = 80 << 10
        self.limits = limits
        self.loop = loop
        self.gateway = gateway
        hosts = configuration.hosts
        logins = RequestLogins(listener: configuration.listener, of: gateway)
        slots = NIOLoopBoundBox.makeBoxSendingValue(AdminSlots(), eventLoop: loop)
        streams = NIOLoopBoundBox.makeBoxSendingValue(0, eventLoop: loop)
        counters = NIOLoopBoundBox.makeBoxSendingValue([:], eventLoop: loop)
    }

    func answer(_ request: AdminRequest, promise: EventLoopPromise<AdminResponse>?) -> EventLoopFuture<AdminResponse> {
        let promise = promise ?? loop.makePromise(of: AdminResponse.self)
        let type = request.headers.first(name: "Accept") == "application/json" ? "application/json" : Self.mediaType
        let respond: Respond = { [self] response in
            guard loop.inEventLoop else { return loop.execute { promise.succeed(self.encode(response, as: type)) } }
            promise.succeed(encode(response, as: type))
        }
        if let refusal = refusal(of: request) { respond(refusal) } else { authenticate(request, respond) }
        return promise.futureResult
    }

    private func refusal(of request: AdminRequest) -> RegistryResponse? {
        if let shortfall = gateway.securityShortfall { return RegistryResponse(.unavailable, shortfall.refusal) }
        if let hosts, !hosts.admits(request.host, to: nil) {
            return RegistryResponse(.denied, "This node is not known as \(request.host): use its address or its advertised name")
        }
        guard request.method == .POST || request.method == .PUT else { return nil }
        // Any web site can make a browser post a form, or a body without a type. For JSON the browser would ask first.
        let type = request.headers.first(name: "Content-Type")?.prefix { $0 != ";" && $0 != " " && $0 != "," }.lowercased()
        let isAccepted = type.map { $0.hasSuffix("json") || $0 == "application/octet-stream" } ?? !request.headers.contains(name: "Origin")
        return isAccepted ? nil : RegistryResponse(.wrongMediaType, "Set the header Content-Type to application/json or \(Self.mediaType)")
    }

    private func authenticate(_ request: AdminRequest, _ respond: @escaping Respond) {
        guard let logins else {
            guard case .of(let principal) = request.certificate else { return serve(request, as: .anonymous, respond) }
            return serve(request, as: principal, respond)
        }
        guard let credentials = Self.credentials(in: request.authorization ?? "") else {
            return respond(RegistryResponse(.unauthenticated, "Unauthorized: send a Kafka user's name and password, or a token"))
        }
        let isStarted = logins.authenticate(credentials, from: request.address) { [self] principal in
            if let principal { return serve(request, as: principal, respond) }
            loop.scheduleTask(in: TimeAmount(logins.refusalDelay)) {
                respond(RegistryResponse(.unauthenticated, "Unauthorized: the credentials are wrong"))
            }
        }
        if !isStarted { respond(RegistryResponse(.busy, "Too many clients are authenticating: retry later")) }
    }

    private static func credentials(in header: String) -> RequestLogins.Credentials? {
        let parts = header.utf8.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
        guard parts.count == 2 else { return nil }
        if parts[0].lowercased() == "bearer" { return .bearer(parts[1]) }
        guard parts[0].lowercased() == "basic", let pair = Data(base64Encoded: parts[1]) else { return nil }
        let user = Array(pair.prefix { $0 != UInt8(ascii: ":") })
        return .basic(user: user, password: Array(pair.dropFirst(user.count + 1)))
    }

    private func serve(_ request: AdminRequest, as principal: Principal, _ respond: @escaping Respond) {
        let target = request.query.map { "\(request.path)?\($0)" } ?? request.path
        let caller = RegistryCaller(principal, at: request.address)
        guard let registry = gateway.schemas else {
            return respond(RegistryResponse(.unavailable, "This node has no schema registry"))
        }
        registry.serve(request.method.rawValue, target, body: request.body, from: caller, done: respond)
    }

    private func encode(_ response: RegistryResponse, as type: String) -> AdminResponse {
        let status = response.status
        if counters.value[status] == nil {
            counters.value[status] = Counter(label: Metric.registryRequests.name, dimensions: [("status", "\(status)")])
        }
        counters.value[status]?.increment()
        var encoded = AdminResponse(HTTPResponseStatus(statusCode: status), type, ByteBuffer(string: response.body))
        if encoded.status == .unauthorized { encoded.headers.add(name: "WWW-Authenticate", value: #"Basic realm="Martlet""#) }
        return encoded
    }
}
