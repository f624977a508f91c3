import Authorization
package import ClusterMetadata
package import Environment
package import FeatureInterfaces
package import Gateway
import KafkaProtocol
package import NIOCore
package import RecordFormats
package import SchemaRegistry
import Synchronization

/// The part of the schema registry that talks to its leader. Any thread may call it, and any thread calls `done`, exactly once.
package protocol RegistryBackend: Sendable {
    func serve(_ request: RegistryRequest, from caller: RegistryCaller, done: @escaping @Sendable (RegistryResponse) -> Void)
    /// - Parameter done: gets whether ``RegistryGate/image`` now has everything that was acknowledged before the call.
    func catchUp(done: @escaping @Sendable (Bool) -> Void)
}

/// A node's entry to the schema registry, for its HTTP port, for Martlet's own clients, and for the validation of records. Any thread.
package final class RegistryGate: SchemaService {
    private struct Load {
        var byCaller: [RegistryCaller: Int] = [:]
        var total = 0
    }

    /// The requests in progress may hold this much, which callers divide by `FairShare`. Further ones get status 429.
    private static let pendingBytesMax = 64 << 20
    /// What a request counts beside its body.
    private static let requestBytes = 16 << 10

    package let parser: ParsedSchemas
    private let localNode: LocalNode
    private let metadata: MetadataCell
    private let refusals: Refusals
    private let backend = Mutex<(any RegistryBackend)?>(nil)
    private let published = Mutex(LookUpCache(RegistryImage()))
    private let authorizer = Mutex<(version: UInt64?, cache: Authorizer?)>((nil, nil))
    private let load = Mutex(Load())

    init(_ localNode: LocalNode, metadata: MetadataCell, refusals: Refusals) {
        self.localNode = localNode
        self.metadata = metadata
        self.refusals = refusals
        parser = ParsedSchemas(limits: localNode.limits.schemaRegistry)
    }

    package var requestBytesMax: Int { localNode.limits.schemaRegistry.requestBytesMax }

    /// Call it before the node serves clients.
    package func attach(_ backend: any RegistryBackend) { self.backend.withLock { $0 = backend } }

    /// This node's copy of the registry. It has only committed changes, but may lack the newest.
    package var image: RegistryImage { published.withLock { $0 }.image }

    package func publish(_ image: RegistryImage) {
        // The old image is freed outside the lock.
        var cache = LookUpCache(image)
        published.withLock { swap(&$0, &cache) }
    }

    /// For most look-ups by id, it calls `done` before it returns.
    package func serve(
        _ method: String, _ target: String, body: ByteBuffer, from caller: RegistryCaller,
        done: @escaping @Sendable (RegistryResponse) -> Void
    ) {
        // The cache is taken before the image, so it never gets a response that is older than its own image.
        let cache = method == "GET" && body.readableBytes == 0 && localNode.authorization == nil ? published.withLock { $0 } : nil
        if let response = cache?.response(to: target) { return done(response) }
        let request: RegistryRequest
        do {
            guard body.readableBytes <= requestBytesMax else {
                throw RegistryError(.tooLarge, "The request is too large for limits.schema-registry.schema-bytes-max")
            }
            request = try RegistryRequest(method: method, target: target, body: body)
        } catch {
            return done(RegistryResponse(failure: error))
        }
        guard request.isWrite else {
            guard let response = operation(request, of: caller).immediateResponse() else { return pass(request, from: caller, done: done) }
            cache?.keep(response, to: target)
            return done(response)
        }
        let finish: @Sendable (RegistryResponse) -> Void = { [localNode, image] response in
            if let log = localNode.audit, let change = request.audited(response, in: image) {
                let client = AuditEvent.Client("\(caller.principal)", at: caller.address, on: AuditEvent.Client.registry)
                var event = AuditEvent(.change, change.action, by: client)
                let error = response.status < 300 ? nil : "HTTP \(response.status)"
                event.add(change.type, change.name, .init(httpStatus: response.status), error: error, change.details)
                log.record(event)
            }
            done(response)
        }
        do { try request.authorizeWrite(access(of: caller)) } catch { return finish(RegistryResponse(failure: error)) }
        pass(request, from: caller, done: finish)
    }

    private func pass(_ request: RegistryRequest, from caller: RegistryCaller, done: @escaping @Sendable (RegistryResponse) -> Void) {
        guard let backend = backend.withLock({ $0 }) else {
            return done(RegistryResponse(.unavailable, "This node has no schema registry"))
        }
        let bytes = request.body.readableBytes + Self.requestBytes
        guard charge(bytes, to: caller) else { return done(RegistryResponse(.busy, "Too many requests are in progress: retry later")) }
        backend.serve(request, from: caller) { [weak self] response in
            _ = self?.charge(-bytes, to: caller)
            done(response)
        }
    }

    package func catchUp(done: @escaping @Sendable (Bool) -> Void) {
        guard let backend = backend.withLock({ $0 }) else { return done(false) }
        backend.catchUp(done: done)
    }

    package func restrict(_ policy: inout TopicPolicies.Policy, of topic: TopicRecord, in image: MetadataImage) {
        if let rules = SchemaValidation(topic.configs) { policy.validator = TopicSchemaCheck(rules, topic: topic.name, registry: self) }
    }

    package func columns(ofTopic topic: String, reserved: Set<String>) -> (
        fingerprint: Int64, parse: @Sendable () throws -> any ValueColumns
    ) {
        let image = image
        let fingerprint = TopicColumns.fingerprint(ofTopic: topic, in: image)
        return (fingerprint, { [parser] in try TopicColumns(topic: topic, reserved: reserved, image: image, parser: parser) })
    }

    package func gatewaySchemas(ofTopic topic: String) throws -> GatewaySchemas { try parser.gatewaySchemas(ofTopic: topic, in: image) }

    package func compare(_ versions: [SourceSchema]) -> [SourceSchema.Standing] {
        let image = image
        return versions.map { version in
            guard let found = ForeignSchema(subject: version.subject, id: version.id, guid: version.guid, in: image) else {
                return .missing
            }
            return found.isPresent ? .present : found.isIDTaken ? .conflicting : .missing
        }
    }

    package func operation(_ request: RegistryRequest, of caller: RegistryCaller) -> RegistryOperation {
        RegistryOperation(request, access: access(of: caller), image: image, parser: parser, clock: localNode.environment.clock)
    }

    package func access(of caller: RegistryCaller) -> RegistryAccess {
        guard localNode.authorization != nil else { return .unrestricted }
        let image = metadata.current
        let principal = Name("\(caller.principal)")
        let rights = authorizer.withLock { state in
            if state.version != image.aclsVersion { state = (image.aclsVersion, localNode.authorization(in: image).map { Authorizer($0) }) }
            return state.cache?.rights(of: principal, at: caller.address, by: image.acls, version: image.aclsVersion)
        }
        guard let rights else { violated("a node with authorizer settings must have an authorizer") }
        return RegistryAccess(rights, isTrial: refusals.isTrial) { [refusals, localNode] operation, resource in
            let denial = Refusal(
                principal: principal, address: caller.address, operation: operation, type: resource.type, name: resource.name)
            _ = refusals.note(denial, in: localNode.environment, on: AuditEvent.Client.registry)
        }
    }

    /// - Parameter bytes: negative to give them back.
    private func charge(_ bytes: Int, to caller: RegistryCaller) -> Bool {
        load.withLock { load in
            let own = load.byCaller[caller, default: 0] + bytes
            guard bytes < 0 || FairShare.allows(own: own, total: load.total + bytes, limit: Self.pendingBytesMax) else { return false }
            load.byCaller[caller] = own == 0 ? nil : own
            load.total += bytes
            return true
        }
    }
}

extension GatewayShared {
    package var registry: RegistryGate {
        guard let gate = schemas as? RegistryGate else { violated("a node with the registry must have its gate") }
        return gate
    }
}
