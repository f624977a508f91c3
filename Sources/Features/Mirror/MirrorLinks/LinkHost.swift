import ClusterMetadata
package import Environment
package import Gateway
import KafkaProtocol
import Mirror
package import PeerCalls

/// Runs a node's part of all links. Confined to the home core. It exists only once the node needs it, and runs on timers.
package final class LinkHost {
    let context: LinkContext
    private let problems: NodeProblems
    private var sessions: [String: LinkSession] = [:]

    package init(_ gateway: GatewayCore, connector: any SourceConnector, problems: NodeProblems) {
        context = LinkContext(gateway: gateway, connector: connector)
        self.problems = problems
    }

    /// Call it when the links or their topics have changed.
    package func metadataChanged() {
        for name in Set(sessions.keys).union(context.image.mirrors.links.map(\.name)).sorted() { session(name)?.phaseJob.runSoon() }
    }

    /// Continues the work of the previous controller without waiting for the next round.
    package func becameController() {
        metadataChanged()
        for name in sessions.keys.sorted() { sessions[name]?.topicJob.runSoon() }
    }

    package func perform(_ call: MirrorAdminCall, respond: @escaping (MirrorReply) -> Void) {
        LinkAdmin(host: self, principal: call.principal, respond: respond).perform(call.operation)
    }

    package func admit(_ call: GroupArrivalCall, respond: @escaping (Bool) -> Void) {
        guard let session = session(call.link) else { return respond(false) }
        session.groups.admit(call.group, moves: call.moves, respond: respond)
    }

    package func describe(_ call: LinkGroupsCall, respond: @escaping (LinkGroups) -> Void) {
        guard let session = session(call.link) else { return respond(LinkGroups()) }
        guard call.refreshes else { return respond(session.groups.report) }
        session.groups.examinesAll = true
        session.source.catalog.discard()
        session.groupJob.runSoon { respond(session.groups.report) }
    }

    package func lowerOffsets(_ call: LowerOffsetsCall, respond: @escaping (LoweredOffsets) -> Void) {
        UncopiedOffsets(context: context, topics: call.topics).lowerHere(done: respond)
    }

    /// Starts, restarts or ends the link's session, as the metadata says.
    func session(_ name: String) -> LinkSession? {
        let link = context.image.mirrors.link(name)
        if let known = sessions[name], let link, known.source.isConnection(for: link) { return known }
        let old = sessions[name]
        sessions[name] = link.map { LinkSession($0, context, problems: problems) }
        old?.stop()
        return sessions[name]
    }
}

/// A link's connections to its source, with what all its jobs need.
final class LinkSource {
    let name: String
    let context: LinkContext
    let client: SourceClient
    let catalog: SourceCatalogCache
    /// Sorting thousands of topics in every round of every job would keep an idle node busy.
    private var cached: (version: UInt64?, topics: [LinkedTopic]) = (nil, [])

    init(name: String, context: LinkContext, client: SourceClient) {
        self.name = name
        self.context = context
        self.client = client
        catalog = SourceCatalogCache(client: client, context: context)
    }

    /// Nil once the link is deleted.
    var link: MirrorLink? { context.image.mirrors.link(name) }

    var topics: [LinkedTopic] {
        let image = context.image
        if cached.version != image.version { cached = (image.version, LinkedTopic.all(of: name, in: image)) }
        return cached.topics
    }

    func log(_ level: LogLevel, _ text: String) { context.log(level, link: name, text) }

    func isConnection(for link: MirrorLink) -> Bool {
        let options = client.options
        return (options.bootstrap, options.security, options.clusterID)
            == (link.settings.bootstrap, link.settings.security, link.sourceClusterID)
    }

    /// The groups of all nodes. Its `failure` is nil only if no group is missing.
    func surveyGroups(refreshes: Bool, done: @escaping (LinkGroups) -> Void) {
        let timeout = refreshes ? context.limits.operationWaitMax / 2 : context.limits.requestTimeout
        context.askAll(LinkGroupsCall(link: name, refreshes: refreshes), timeout: timeout) { [self] parts in
            var seen: Set<Name> = []
            var all = LinkGroups(remaining: parts.flatMap(\.remaining), failure: parts.compactMap(\.failure).first)
            all.inexactQueues = parts.flatMap(\.inexactQueues)
            all.groups = parts.flatMap(\.groups).filter { seen.insert(Name($0.name)).inserted }.sorted { Name($0.name) < Name($1.name) }
            if all.failure == nil, !context.coversAllGroups(parts.flatMap(\.shards)) {
                all.failure = "some group coordinators have not reported"
            }
            done(all)
        }
    }
}

/// The jobs of one link on one node. Every node copies the offsets of the groups that it coordinates. Only the controller runs the rest.
final class LinkSession {
    let source: LinkSource
    let topics: TopicFollower
    let access: AccessFollower
    let schemas: SchemaFollower
    let groups: GroupFollower
    let phases: PhaseDriver
    let transactions: TransactionCopier
    let topicJob: RecurringJob
    let accessJob: RecurringJob
    let schemaJob: RecurringJob
    let groupJob: RecurringJob
    let phaseJob: RecurringJob
    let aftercareJob: RecurringJob
    private let health: LinkHealth
    private let healthJob: RecurringJob

    init(_ link: MirrorLink, _ context: LinkContext, problems: NodeProblems) {
        source = LinkSource(name: link.name, context: context, client: context.connect(link.settings, clusterID: link.sourceClusterID))
        access = AccessFollower(source)
        accessJob = RecurringJob(context, round: access.round)
        topics = TopicFollower(source, access: access, accessJob: accessJob)
        schemas = SchemaFollower(source, topics: topics)
        groups = GroupFollower(source)
        topicJob = RecurringJob(context, round: topics.round)
        schemaJob = RecurringJob(context, round: schemas.round)
        groupJob = RecurringJob(context, round: groups.round)
        transactions = TransactionCopier(source)
        aftercareJob = RecurringJob(context, round: PromotionAftercare(source: source, transactions: transactions).round)
        phases = PhaseDriver(source, aftercare: aftercareJob)
        phaseJob = RecurringJob(context, round: phases.round)
        health = LinkHealth(source, topics: topics, access: access, groups: groups, phases: phases, problems: problems)
        healthJob = RecurringJob(context, round: health.round)
    }

    /// Lists the source's schemas again, and compares them.
    func checkSchemas(of topics: [LinkedTopic], _ severity: MirrorFinding.Severity, done: @escaping ([MirrorFinding]) -> Void) {
        guard source.link?.isSourceMartlet == true else { return done([]) }
        schemas.isUrgent = true
        schemaJob.runSoon { [schemas] in schemas.findings(about: topics, severity, done: done) }
    }

    func stop() {
        groups.stop()
        health.stop()
        for job in [topicJob, accessJob, schemaJob, groupJob, phaseJob, aftercareJob, healthJob] { job.stop() }
        source.client.close()
    }
}
