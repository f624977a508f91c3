import AdminProtocol
import ClusterMetadata
import Environment
import FeatureInterfaces
import Gateway
import KafkaMessages
import Mirror
import NIOCore
import PeerCalls
import RecordFormats

/// Reads the versions in the built-in registry of a Martlet source.
struct SourceSchemas {
    struct Failure: Error {
        var reason: String
        var isDenial = false
    }

    typealias Done = (Result<[SourceSchema], Failure>) -> Void

    let client: SourceClient
    let context: LinkContext

    /// Includes soft-deleted versions, whose ids records still carry. Empty if the source serves no registry.
    func list(done: @escaping Done) {
        read(after: [], limit: context.limits.schemasPerPage) { result in
            guard case .success(let versions) = result, versions.isEmpty else { return done(result) }
            // A list silently omits the subjects that the user may not read, but a look-up is denied.
            get("/schemas/ids/1") { probe in
                guard case .success(let reply?) = probe, reply.status == 403 else { return done(result) }
                done(.failure(Failure(reason: "the link's user may not read them", isDenial: true)))
            }
        }
    }

    private func read(after known: [SourceSchema], limit: Int, done: @escaping Done) {
        guard known.count <= context.limits.schemasMax else { return done(.failure(Failure(reason: "the source has too many"))) }
        get("/schemas?deleted=true&subjectPrefix=:*:&offset=\(known.count)&limit=\(limit)") { result in
            let reply: CallRegistryReply
            switch result {
            case .failure(let failure): return done(.failure(failure))
            case .success(nil): return done(known.isEmpty ? .success([]) : .failure(Failure(reason: "a node serves no registry")))
            case .success(let found?): reply = found
            }
            if reply.status == 413, limit > 1 { return read(after: known, limit: limit / 2, done: done) }
            guard reply.status == 200 else { return done(.failure(Failure(reason: "the source responds with status \(reply.status)"))) }
            context.gateway.runtime.runOnLane { [body = reply.body] _ in
                Self.decode(body)
            } done: { (page: [SourceSchema]?) in
                guard let page else { return done(.failure(Failure(reason: "the source's list cannot be decoded"))) }
                if page.count < limit { done(.success(known + page)) } else { read(after: known + page, limit: limit, done: done) }
            }
        }
    }

    private static func decode(_ body: ByteBuffer) -> [SourceSchema]? {
        guard case .success(let json) = Result(catching: { try JSONValue(parsing: Array(buffer: body)[...]) }), let items = json.items
        else { return nil }
        let versions = items.compactMap { item -> SourceSchema? in
            guard let subject = item["subject"]?.string, let guid = item["guid"]?.string, let number = item["id"]?.integer else {
                return nil
            }
            return Int32(exactly: number).map { SourceSchema(subject: subject, id: $0, guid: guid) }
        }
        return versions.count == items.count ? versions : nil
    }

    /// - Parameter done: gets nil if the source serves no registry.
    private func get(_ target: String, done: @escaping (Result<CallRegistryReply?, Failure>) -> Void) {
        var call = CallRegistry()
        call.method = "GET"
        call.target = target
        client.administer(call) { result in
            switch result {
            case .success(.success(let reply)): done(.success(reply))
            case .success(.failure(let refusal)):
                let failure = Failure(reason: "the source responds with \(refusal.code)")
                done(refusal.code == .unsupportedVersion ? .success(nil) : .failure(failure))
            case .failure(let failure): done(failure.kind == .unsupported ? .success(nil) : .failure(Failure(reason: "\(failure)")))
            }
        }
    }
}

/// The source's schemas that this cluster cannot return for their ids.
struct SchemaGap: Sendable {
    private var missing: [SourceSchema] = []
    private var conflicting: [SourceSchema] = []

    /// - Parameter unrelated: the source's other topics. Any subject that is not named after one of them may describe a mirrored record.
    static func find(among versions: [SourceSchema], unrelated: Set<String>, _ context: LinkContext, done: @escaping (SchemaGap) -> Void) {
        guard !versions.isEmpty else { return done(SchemaGap()) }
        let registry = context.gateway.shared.schemas
        context.gateway.runtime.runOnLane(
            work: { _ in
                let related = versions.filter { !unrelated.contains(topic(of: $0.subject) ?? "") }
                let pairs = zip(related, registry?.compare(related) ?? related.map { _ in .missing })
                return SchemaGap(
                    missing: pairs.filter { $1 == .missing }.map(\.0), conflicting: pairs.filter { $1 == .conflicting }.map(\.0))
            }, done: done)
    }

    private static func topic(of subject: String) -> String? {
        guard let suffix = ["-key", "-value"].first(where: subject.hasSuffix) else { return nil }
        // A context precedes the last colon. A topic's name has none.
        return subject.dropLast(suffix.count).split(separator: ":").last.map(String.init)
    }

    var conflicts: [MirrorFinding] {
        let text = "this cluster has other schemas with the ids of the source's \(Self.describe(conflicting))"
        let remedy = "Keep them apart with `martlet schemas import --from URL --context NAME`"
        return conflicting.isEmpty ? [] : [MirrorFinding(.schemasDiffer, text, remedy: remedy)]
    }

    func findings(_ severity: MirrorFinding.Severity) -> [MirrorFinding] {
        let text = "this cluster lacks the source's schemas \(Self.describe(missing))"
        let remedy = "Run `martlet schemas import --from URL` with the source's registry"
        return conflicts + (missing.isEmpty ? [] : [MirrorFinding(.schemasMissing, text, remedy: remedy, as: severity)])
    }

    private static func describe(_ versions: [SourceSchema]) -> String { Phrase.list(versions.map { "\($0.subject) (id \($0.id))" }) }
}

/// On the controller, remembers which schemas a Martlet source has. A forced promotion can thus name the missing ones without the source.
final class SchemaFollower {
    /// Whether the next round asks even if the source shows no registry's topic. ACLs may hide that topic.
    var isUrgent = false
    private let source: LinkSource
    private let topics: TopicFollower
    private var versions: [SourceSchema] = []
    private var failure: SourceSchemas.Failure?

    init(_ source: LinkSource, topics: TopicFollower) {
        self.source = source
        self.topics = topics
    }

    private var context: LinkContext { source.context }

    func round(done: @escaping (Duration) -> Void) {
        let hasRegistry = topics.sourceNames.contains(RegistryTopic.name)
        let asks = exchange(&isUrgent, with: false) || hasRegistry
        guard asks, context.isController, source.link?.isSourceMartlet == true else {
            versions = []
            failure = nil
            return done(context.limits.topicInterval)
        }
        SourceSchemas(client: source.client, context: context).list { [self] result in
            switch result {
            case .success(let listed):
                versions = listed
                failure = nil
            case .failure(let error): failure = hasRegistry || error.isDenial ? error : nil
            }
            context.loadSchemas { [self] in done(failure == nil ? context.limits.schemaInterval : context.limits.accessInterval) }
        }
    }

    /// Compares the last list with this cluster's current schemas. It sends nothing to the source.
    /// - Parameter severity: of missing schemas.
    func findings(about linked: [LinkedTopic], _ severity: MirrorFinding.Severity, done: @escaping ([MirrorFinding]) -> Void) {
        // A topic that the source now mirrors gets no records from there.
        let copied = linked.filter { $0.state.phase.followsSource || $0.state.phase.isPromoted && !$0.state.isReversed }
        guard !copied.isEmpty else { return done([]) }
        let following = copied.filter(\.state.phase.followsSource)
        var others: [MirrorFinding] = []
        if let failure, !following.isEmpty {
            let advice = failure.isDenial ? "On the source, allow the link's user Read on the subjects" : "Check the source's registry"
            let text = "the source's schemas cannot be compared: \(failure.reason)"
            others.append(MirrorFinding(.schemasMissing, text, remedy: "\(advice), and run `martlet schemas import`", as: severity))
        }
        let unrelated: Set<String> = versions.isEmpty ? [] : topics.sourceNames.subtracting(copied.map(\.name))
        SchemaGap.find(among: versions, unrelated: unrelated, context) { [others] in done($0.findings(severity) + others) }
    }
}

extension LinkContext {
    /// Brings this node's copy of the registry up to date. If that fails, a comparison reports the schemas that the node lacks as missing.
    func loadSchemas(done: @escaping () -> Void) {
        guard image.topics[RegistryTopic.name] != nil, let registry = gateway.shared.schemas else { return done() }
        _ = gateway.runtime.ask { respond in
            registry.catchUp(done: respond)
            return {}
        } done: { (_: Bool) in
            done()
        }
    }
}
