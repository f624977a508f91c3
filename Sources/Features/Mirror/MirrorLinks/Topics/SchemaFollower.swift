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
    }

    struct Listing {
        /// Includes soft-deleted versions, whose ids records still carry.
        var versions: [SourceSchema] = []
        /// The subjects that the link's user may describe, but not read.
        var unreadable: [String] = []
    }

    private typealias Done = (Result<[SourceSchema], Failure>) -> Void

    let client: SourceClient
    let context: LinkContext

    /// A list of versions silently omits the subjects that the user may not read, so the subjects are listed too.
    func list(done: @escaping (Result<Listing, Failure>) -> Void) {
        listSubjects { result in
            switch result {
            case .failure(let failure): done(.failure(failure))
            case .success(let subjects):
                read(after: [], limit: context.limits.schemasPerPage) { result in
                    done(result.map { Listing(versions: $0, unreadable: Set(subjects).subtracting($0.map(\.subject)).sorted()) })
                }
            }
        }
    }

    private func listSubjects(done: @escaping (Result<[String], Failure>) -> Void) {
        get("/subjects?deleted=true&subjectPrefix=:*:") { result in
            switch result {
            case .failure(let failure): done(.failure(failure))
            case .success(let reply): decode(reply, item: { $0.string }, done: done)
            }
        }
    }

    private func read(after known: [SourceSchema], limit: Int, done: @escaping Done) {
        guard known.count <= context.limits.schemasMax else { return done(.failure(Failure(reason: "the source has too many"))) }
        get("/schemas?deleted=true&subjectPrefix=:*:&offset=\(known.count)&limit=\(limit)") { result in
            switch result {
            case .failure(let failure): done(.failure(failure))
            case .success(let reply) where reply.status == 413 && limit > 1: read(after: known, limit: limit / 2, done: done)
            case .success(let reply):
                decode(reply, item: { Self.version($0) }) { page in
                    guard case .success(let versions) = page, versions.count >= limit else { return done(page.map { known + $0 }) }
                    read(after: known + versions, limit: limit, done: done)
                }
            }
        }
    }

    private static func version(_ item: JSONValue) -> SourceSchema? {
        guard let subject = item["subject"]?.string, let guid = item["guid"]?.string, let number = item["id"]?.integer else { return nil }
        return Int32(exactly: number).map { SourceSchema(subject: subject, id: $0, guid: guid) }
    }

    /// Decodes a JSON array on a worker thread.
    private func decode<Item: Sendable>(
        _ reply: CallRegistryReply, item: @escaping @Sendable (JSONValue) -> Item?, done: @escaping (Result<[Item], Failure>) -> Void
    ) {
        guard reply.status == 200 else { return done(.failure(Failure(reason: "the source responds with status \(reply.status)"))) }
        context.gateway.runtime.runOnLane { [body = reply.body] _ -> [Item]? in
            guard case .success(let json) = Result(catching: { try JSONValue(parsing: Array(buffer: body)[...]) }), let items = json.items
            else { return nil }
            let decoded = items.compactMap(item)
            return decoded.count == items.count ? decoded : nil
        } done: { (items: [Item]?) in
            guard let items else { return done(.failure(Failure(reason: "the source's list cannot be decoded"))) }
            done(.success(items))
        }
    }

    private func get(_ target: String, done: @escaping (Result<CallRegistryReply, Failure>) -> Void) {
        var call = CallRegistry()
        call.method = "GET"
        call.target = target
        client.administer(call) { [client] result in
            let reason: String
            switch result {
            case .success(.success(let reply)): return done(.success(reply))
            case .success(.failure(let refusal)): reason = "the source responds with \(refusal.code)"
            case .failure(let failure): reason = "\(failure)"
            }
            // Perhaps only some nodes serve the registry.
            client.rotate()
            done(.failure(Failure(reason: reason)))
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

    /// The topic after which the subject is named, if any.
    static func topic(of subject: String) -> String? {
        guard let suffix = ["-key", "-value"].first(where: subject.hasSuffix) else { return nil }
        // A context precedes the last colon. A topic's name has none.
        return subject.dropLast(suffix.count).split(separator: ":").last.map(String.init)
    }

    func conflicts(_ severity: MirrorFinding.Severity) -> [MirrorFinding] {
        let text = "this cluster has other schemas with the ids of the source's \(Self.describe(conflicting))"
        let remedy =
            "Keep them apart with `martlet schemas import --from URL --context NAME`. If the same subject has such an id here, also "
            + "delete that version permanently"
        return conflicting.isEmpty ? [] : [MirrorFinding(.schemasDiffer, text, remedy: remedy, as: severity)]
    }

    func findings(_ severity: MirrorFinding.Severity) -> [MirrorFinding] {
        let text = "this cluster lacks the source's schemas \(Self.describe(missing))"
        let remedy =
            "Run `martlet schemas import --from URL` with the source's registry, and add --context NAME if it rejects a version. If no "
            + "client needs them here, promote with --accept-differences"
        return conflicts(severity) + (missing.isEmpty ? [] : [MirrorFinding(.schemasMissing, text, remedy: remedy, as: severity)])
    }

    private static func describe(_ versions: [SourceSchema]) -> String { Phrase.list(versions.map { "\($0.subject) (id \($0.id))" }) }
}

/// On the controller, remembers which schemas a Martlet source has. A forced promotion can thus name the missing ones without the source.
final class SchemaFollower {
    /// Whether the next round asks even if the source shows no registry's topic. ACLs may hide that topic.
    var isUrgent = false
    private let source: LinkSource
    private let topics: TopicFollower
    private var listing = SourceSchemas.Listing()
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
            listing = SourceSchemas.Listing()
            failure = nil
            return done(context.limits.topicInterval)
        }
        SourceSchemas(client: source.client, context: context).list { [self] result in
            switch result {
            case .success(let listed):
                listing = listed
                failure = nil
            case .failure(let error): failure = hasRegistry ? error : nil
            }
            context.loadSchemas { [self] in done(failure == nil ? context.limits.schemaInterval : context.limits.accessInterval) }
        }
    }

    /// Compares the last list with this cluster's current schemas. It sends nothing to the source.
    func findings(about linked: [LinkedTopic], _ severity: MirrorFinding.Severity, done: @escaping ([MirrorFinding]) -> Void) {
        // A topic that the source now mirrors gets no records from there.
        let copied = linked.filter { $0.state.phase.followsSource || $0.state.phase.isPromoted && !$0.state.isReversed }
        guard !copied.isEmpty else { return done([]) }
        let following = copied.filter(\.state.phase.followsSource)
        var others: [MirrorFinding] = []
        if let failure, !following.isEmpty {
            let text = "the source's schemas cannot be compared: \(failure.reason)"
            let remedy = "Check that the source's nodes serve its registry, or promote with --accept-differences"
            others.append(MirrorFinding(.schemasMissing, text, remedy: remedy, as: severity))
        }
        let unrelated = topics.sourceNames.subtracting(copied.map(\.name))
        let unreadable = listing.unreadable.filter { !unrelated.contains(SchemaGap.topic(of: $0) ?? "") }
        if !unreadable.isEmpty, !following.isEmpty {
            let text = "the source's schemas cannot be compared: the link's user may not read \(Phrase.list(unreadable))"
            let remedy = "On the source, allow the link's user Read on these subjects, and run `martlet schemas import`"
            others.append(MirrorFinding(.schemasMissing, text, remedy: remedy, as: severity))
        }
        SchemaGap.find(among: listing.versions, unrelated: unrelated, context) { [others] in done($0.findings(severity) + others) }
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
