import AdminAPI
import AllFeatures
import ClusterMetadata
import ClusterTools
import Environment
import FeatureInterfaces
import Foundation
import Gateway
import KafkaClient
import Logging
import Metrics
import Node
package import NodeConfig
import ObjectStorage
import Platform
import Replication
import SeaweedMQ
import TransportSecurity
import WebConsole

/// Runs a node on this machine, from startup to graceful shutdown.
package struct Server {
    let options: ServeOptions
    private let logger: Logger
    /// For libraries: logs only warnings and errors.
    private let quietLogger: Logger
    private let logLevel: LogThreshold
    private let reported = MetricRegistry()
    private let recentLog: RecentLog
    /// The ports that the system has chosen for addresses with port 0.
    private let reservations: [PortReservation]

    /// Create only one per process, because it bootstraps swift-metrics.
    package init(_ options: ServeOptions) throws {
        var options = options
        var reservations: [PortReservation] = []
        try options.assignPorts { host, key in
            let reservation = try PortReservation(host: host, option: key.flagName)
            reservations.append(reservation)
            return reservation.port
        }
        self.reservations = reservations
        if !options.given.contains(where: { $0.key == LimitKeys.memory }) {
            options.node.limits.memory.bytesMax = max(Self.recordMemoryMin, ContainerLimits.current().memoryBytes / 4)
        }
        options.node.limits.fitMemory()
        self.options = options
        MetricsSystem.bootstrap(reported)
        // SIGHUP must not terminate a node that has no certificates to reload.
        Signals.onHangUp {}
        let logLevel = LogThreshold(options.logLevel)
        self.logLevel = logLevel
        let recentLog = RecentLog()
        self.recentLog = recentLog
        var logger = Logger(label: "martlet") { _ in LineLogHandler(threshold: logLevel, format: options.logFormat, recent: recentLog) }
        logger[metadataKey: "node"] = "\(options.node.id)"
        self.logger = logger
        logger.logLevel = .warning
        quietLogger = logger
    }

    package func run() async throws {
        defer { LogLane.flush() }
        MemoryTuning.apply()
        signal(SIGPIPE, SIG_IGN)
        let filesMax = OpenFiles.raiseLimit()
        defer { withExtendedLifetime(reservations) {} }
        let disk = try await openDisk()
        // Only after the data directory is locked: a second start by mistake must not remove the running node's file.
        let readyFile = try options.readyFile.map { try ReadyFile($0) }
        let audit = try options.openAuditLog()
        let cores = EventLoopCores(count: options.cores ?? min(8, ContainerLimits.current().processors))
        let clock = ClusterClock(machine: MachineClock())
        let store = options.archive?.openStore(clock: clock)
        let environment = MachineEnvironment(
            disk: disk, cores: cores, logger: logger, clock: clock, archive: store, uploadsPerCore: options.node.limits.archive.uploadsMax,
            checkpointThreads: options.node.limits.disk.checkpointThreads, replayWitness: CrashNotes(ifPossibleOn: disk, logger: logger))
        if let store { Self.visit(store, environment) }
        let tls = try NodeTLS(options, environment: environment)
        var files = NodeFiles(tls)
        if let store { files.addCredentials(of: store) }
        let adminTLS = options.admin.tls.map {
            AdminTLS(options: $0, contexts: tls[$0], patience: options.node.limits.connections.handshakeMax, environment: environment)
        }
        var adminConfiguration = options.admin(logLevel: logLevel, reported, adminTLS, &files)
        let consoleOptions = options.console.map { files.addFiles(of: $0, tls: tls) }
        let console = consoleOptions.map { WebConsole($0, of: options, access: adminConfiguration.access, audit: audit, logger: logger) }
        adminConfiguration.console = console
        // The console is a client like any other, so only the other pages need more protection.
        adminConfiguration.access.takesCertificates = options.admin.certificatesOpenPages
        if options.admin.generatesToken {
            adminConfiguration.access.require(generated: GeneratedAdminToken.load(from: disk, logger: logger))
        }
        adminConfiguration.recentLog = recentLog
        adminConfiguration.audit = audit
        let admin = try await AdminServer.start(adminConfiguration, logger: quietLogger)
        for setting in options.given { logger.debug("\(setting.key)=\(setting.shownValue), from \(setting.source)") }
        if filesMax < Self.filesWanted {
            logger.warning(
                "this process may open only \(filesMax) files and sockets, and needs one for each connection: raise the limit (ulimit -n, LimitNOFILE)"
            )
        }
        #if MARTLET_UNOPTIMISED
            logger.warning("this program was built without optimisation: to measure or deploy, use `scripts/build martlet`")
        #endif
        for warning in options.warnings { logger.warning("\(warning)") }
        var configuration = options.node
        configuration.release = Release.version
        configuration.audit = audit
        configuration.backgroundWindow = .milliseconds(10)
        configuration.settings.merge(options.describedSettings) { own, _ in own }
        configuration.limits.metadata.processFilesMax = filesMax
        configuration.limits.metadata.isEphemeral = options.isEphemeral
        // Cached files do not make way for a new connection, so they get only half of the descriptors that clients may use.
        let unreserved = OpenFiles.unreserved(of: filesMax)
        configuration.limits.recordLog.openFilesMax = min(configuration.limits.recordLog.openFilesMax, unreserved / 2)
        configuration.limits.recordLog.descriptorsMax = unreserved
        let seaweedServers = try options.queue?.servers(&files)
        configuration.publisher = seaweedServers.map { SeaweedPublisher($0, clock: environment.clock) }
        if options.registry != nil { configuration.registryLane = BalancedLane(name: "schemas", threads: 2) }
        let dialler = SourceDialler { try ClientOptions(source: SourceSettings($0)) }
        let importDialler = allFeatures.compactMap { ($0 as? any ImportingFeature.Type)?.importer }.first.map {
            ImportDialler(seaweedServers, importer: $0, environment: environment, others: dialler)
        }
        configuration.sourceConnector = importDialler
        configuration.hostLookup = { HostAddresses.find(of: $0, done: $1) }
        let listeners = try NodeListeners(options, tls: tls, cores: cores, environment: environment, audit: audit)
        configuration.endpoints = listeners.addresses.map(\.endpoint) + (try options.peerEndpoints())
        for peer in options.peers.others(than: configuration.id) {
            configuration.peers[peer.node] = Endpoint(listener: Endpoint.peers, host: peer.address.host, port: peer.address.port)
        }
        if configuration.settings[BrokerConfigs.logDirs.name] == nil {
            configuration.settings[BrokerConfigs.logDirs.name] = URL(fileURLWithPath: options.dataDirectory).standardizedFileURL.path
        }
        let tokenKeys = try options.listeners.compactMap(\.tokenKeys).enumerated().compactMap {
            try TokenKeyUpdates($1, number: $0, &files, environment)
        }
        // A node may be waiting for its peers because of its certificates, so they are reloaded from here on.
        let watcher = files.watch(environment)
        let peerTLS = options.peerTLS.map { TLSPeers(tls[$0], policy: $0.policy, environment: environment) }
        let entry = try await ClusterEntry.make(
            options, tls: peerTLS, requests: adminConfiguration.initRequests, loops: cores.pool, environment: environment, logger: logger)
        configuration.firstVoters = entry.cluster.founders
        let node = try Node(configuration, features: allFeatures, environment: environment, peers: entry.mesh ?? NoPeers())
        importDialler?.attach(node.gateway.schemas)
        try await entry.awaitStopOfOlderNodes(before: node, peers: options.peers.others(than: configuration.id).map(\.node), logger: logger)
        try await cores.start { try node.makeCore($0) }
        admin.runs(node, on: cores)
        tls.attach(to: node)
        watcher?.report(to: node.problems)
        entry.open(node)
        var updates: [Task<Void, Never>] = [Task { await audit?.reportGapsPeriodically() }]
        // Fetch concurrently, because each unresponsive provider costs a timeout.
        for (keys, begun) in tokenKeys.map({ keys in (keys, Task { await keys.begin() }) }) {
            let first = await begun.value
            updates.append(Task { await keys.run(after: first) })
        }
        var checks = options.queue?.certificateChecks(seaweedServers) ?? []
        if let peerTLS { checks.append(CertificateCheck(peerTLS, of: node)) }
        for check in checks { updates.append(Task { await check.run(on: node) }) }
        if entry.mesh != nil { updates.append(Task { await surveyForRecovery(node) }) }
        if !options.isEphemeral { updates.append(Task { await watchDataDirectory(of: node) }) }
        let connections: @Sendable (Int) -> CoreConnections = { core in
            guard let body = cores.body(of: core) as? NodeCore else { violated("every core runs a NodeCore") }
            return body.gateway.connections
        }
        try await waitUntilReady(node) { lost in
            node.gateway.recovery.restrict(true)
            try await listeners.open(
                node.gateway.connections, withLogins: lost?.survivor == node.configuration.id, connections: connections)
        }
        let inSync = InSyncCheck(node)
        updates.append(await CatchUpProver(check: inSync).start())
        // Whoever sees an open port may stop the node at once.
        let termination: AsyncStream<Void> = await Signals.watchTermination()
        node.gateway.recovery.restrict(false)
        try await listeners.open(node.gateway.connections, connections: connections)
        let registry = try await openRegistry(of: node, listeners)
        await console?.open(node)
        admin.letsClientsIn(inSync)
        MemoryTuning.giveBack()
        let data = options.isEphemeral ? "ephemeral data that ends with this process" : "data in \(options.dataDirectory)"
        logger.info("node \(configuration.id) serves clients on \(listeners), \(data)")
        warnOfChangedAddresses(node)
        if options.console?.listener != nil {
            logger.info("the console \(options.location(of: options.admin.listen, path: "/console/", hasTLS: adminTLS != nil))")
        }
        let probes = entry.mesh.map { _ in AddressCheck.serveProbes(on: node, certificate: options.peerTLS?.files) }
        if entry.mesh != nil {
            let check = AddressCheck(node: node, addresses: listeners.addresses, options)
            updates.append(Task { await check.run() })
        }
        let returning = Task { await returnMemory(of: node) }
        try readyFile?.write(options, node)
        announceReadiness()
        for await _ in termination { break }
        do { try readyFile?.remove() } catch { logger.warning("\(error)") }
        for task in [returning] + updates { task.cancel() }
        admin.stops()
        await console?.close()
        try await registry?.close()
        logger.info("stopping: transferring leadership, draining connections, then writing checkpoints")
        let stopBegan = environment.clock.now
        var flush = FinalFlush(node, logger: logger)
        await flush.flushCluster()
        if await handOver(node, cores: cores) { await letClientsMove(cores) }
        try await listeners.close()
        await drain(cores)
        await flush.flushNode()
        await awaitLastReports(node, cores: cores)
        environment.stopPacing()
        let deadline = max(stopBegan + Self.stopTime, environment.clock.now + Self.checkpointTimeMin)
        await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
            node.checkpointAll(until: deadline) { done.resume() }
        }
        await flush.announceStop()
        probes?.cancel()
        try await entry.mesh?.stop()
        try await admin.close()
        try await cores.shutdown()
        try await store?.close()
        await audit?.finish(logger: logger)
        logger.info("stopped")
    }

    /// The last checkpoints only shorten the next start, so none begins later than this after the signal.
    private static let stopTime: Duration = .seconds(7)
    /// The checkpoints get at least this long, however long the earlier steps took.
    private static let checkpointTimeMin: Duration = .seconds(1)

    private func announceReadiness() {
        ServiceManager(logger: logger).reportServing()
        guard options.replacesKafka else { return }
        let phrases = "started (kafka.server.KafkaServer); Kafka Server started; Transitioning from RECOVERY to RUNNING"
        // Such a tool would wait forever if the log level hid this line.
        let level: Logger.Level = Swift.max(.info, logger.logLevel)
        logger.log(level: level, "for tools that wait for Kafka's log: [KafkaServer id=\(options.node.id)] \(phrases)")
    }

    private func openRegistry(of node: Node, _ listeners: NodeListeners) async throws -> RegistryServer? {
        guard let port = options.registry else { return nil }
        let server = try await RegistryServer(
            port.configuration(tls: listeners.tls[port.listener.name]), gateway: node.gateway, logger: quietLogger)
        let location = options.location(of: port.listen, path: "", hasTLS: port.listener.security != .plaintext)
        logger.info("the schema registry \(location), with the security of listener \(port.listener.name)")
        return server
    }

    private func openDisk() async throws -> any Disk {
        if options.isEphemeral { return try EphemeralDisk(in: options.dataDirectory) }
        return try await DataDirectoryWait.open(options.dataDirectory, logger: logger)
    }

    /// Addresses that were set at run time outlast a restart, and override the node's own configuration.
    private func warnOfChangedAddresses(_ node: Node) {
        let id = node.configuration.id
        let key = BrokerConfigs.advertisedListeners.name
        guard let value = node.gateway.metadata.current.brokerConfigs[id]?[key] else { return }
        logger.warning(
            "advertising \(value), which was set at run time: to undo that, run martlet cluster configure --node \(id) --delete \(key)")
    }

    /// Probes the object store at startup, so that a problem is logged before the first upload.
    private static func visit(_ store: S3Store, _ environment: MachineEnvironment) {
        environment.archivingLane.run {
            do throws(ObjectStoreError) {
                let remark =
                    try store.probe()
                    ? "" : "; it does not support If-None-Match, so only their unique names protect objects from being overwritten"
                environment.log(.info, "records are archived in \(store.address)\(remark)")
            } catch {
                environment.log(.error, "the archive \(store.address) cannot be used: \(error); records stay on this node until it can")
            }
        }
    }

    /// The lowest default for the memory limit of records, on a small machine.
    private static let recordMemoryMin = 64 << 20

    /// Gives memory back to the system after each burst of records, until cancelled.
    private func returnMemory(of node: Node) async {
        var memory = MemoryReturn()
        while !Task.isCancelled {
            if memory.isDue(using: node.gateway.health.memory.shares.reduce(0) { $0 + $1.bytes }, process: .current()) {
                MemoryTuning.giveBack()
                memory.noteReturn(process: .current())
            }
            await pause(MemoryReturn.interval)
        }
    }

    /// With a lower limit on open files, a node soon has to reject clients.
    private static let filesWanted = 4096

    /// How long to wait for all local Raft groups to have a leader. A group without one may have lost its majority, and must not keep the
    /// node from serving the others.
    private static let leaderTime: Duration = .seconds(5)

    private func watchDataDirectory(of node: Node) async {
        let watch = DataDirectoryWatch(node)
        // On a thread of its own, because a check blocks while the disk hangs.
        let lane = ThreadLane(name: "data-directory")
        while !Task.isCancelled {
            await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
                lane.run {
                    watch.check()
                    done.resume()
                }
            }
            await pause(DataDirectoryWatch.interval)
        }
    }

    /// Steps the recovery survey once a second, until cancelled.
    private func surveyForRecovery(_ node: Node) async {
        var survey = RecoverySurvey(node)
        var stepTime = Duration.zero
        while !Task.isCancelled {
            // A step may visit every partition.
            await pause(min(.seconds(10), max(.seconds(1), stepTime * 50)))
            stepTime = ContinuousClock().measure { survey.step() }
        }
    }

    /// - Parameter admitOperator: called repeatedly while the node waits for a majority, which may be lost.
    private func waitUntilReady(_ node: Node, admitOperator: (LostMajority?) async throws -> Void) async throws {
        let deadline = ContinuousClock.now + Self.leaderTime
        let began = ContinuousClock.now
        var warnings = 0
        var checked = began
        while let obstacle = node.obstacle() {
            let checkTime = ContinuousClock.now - checked
            if ContinuousClock.now > deadline, node.obstacle(needsLeaders: false) == nil {
                return logger.warning("accepting clients although \(obstacle)")
            }
            if let lost = node.gateway.recovery.lostMajority {
                try await admitOperator(lost)
            } else if ContinuousClock.now > deadline, obstacle == node.majorityObstacle {
                node.gateway.recovery.obstacle = obstacle
                try await admitOperator(nil)
            }
            // A check visits every partition, and must leave the processor to the elections.
            try await Task.sleep(for: min(.seconds(1), max(.milliseconds(5), checkTime * 10)))
            checked = ContinuousClock.now
            guard checked - began >= .seconds(5 * (warnings + 1)) else { continue }
            warnings += 1
            logger.warning("not accepting clients yet, after \((checked - began).components.seconds) s: \(obstacle)")
            ServiceManager(logger: logger).reportWaiting(obstacle, needsOtherNodes: ServiceManager.lacksMajority(node))
        }
    }

    /// How long to wait for other nodes to take over this node's leaderships.
    private static let handOverTime: Duration = .seconds(3)
    /// The longest that the handover continues while it makes progress.
    private static let handOverTimeMax: Duration = .seconds(6)

    /// - Returns: whether there was anything to hand over.
    private func handOver(_ node: Node, cores: EventLoopCores) async -> Bool {
        let latest = ContinuousClock.now + Self.handOverTimeMax
        var deadline = ContinuousClock.now + Self.handOverTime
        var hadSome = false
        var fewest = Int.max
        while ContinuousClock.now < deadline {
            var left = 0
            for core in 0..<cores.coreCount { left += await onCore(core, of: cores) { $0.resign() } }
            if left == 0 { return hadSome }
            if left < fewest { deadline = min(latest, max(deadline, ContinuousClock.now + .seconds(1))) }
            hadSome = true
            fewest = min(fewest, left)
            await pause(.milliseconds(20))
        }
        logger.warning("timed out before all leadership was transferred to other nodes")
        return hadSome
    }

    /// How long to keep serving clients after the handover, so that responses point them to the new leaders. Some clients treat a closed
    /// connection as a failure and back off: librdkafka and aiokafka then stall for up to 0.8 s instead of 0.2 s.
    private static let farewellTime: Duration = .milliseconds(1500)

    private func letClientsMove(_ cores: EventLoopCores) async {
        let deadline = ContinuousClock.now + Self.farewellTime
        while ContinuousClock.now < deadline, await connectionCount(cores) > 0 { await pause(.milliseconds(20)) }
    }

    private func awaitLastReports(_ node: Node, cores: EventLoopCores) async {
        let deadline = ContinuousClock.now + .milliseconds(500)
        let home = node.gateway.owner(of: .metadata)
        while ContinuousClock.now < deadline, await onCore(home, of: cores, { $0.awaitsLastReports() }) { await pause(.milliseconds(2)) }
    }

    private func connectionCount(_ cores: EventLoopCores) async -> Int {
        var count = 0
        for core in 0..<cores.coreCount { count += await onCore(core, of: cores) { $0.gateway.connections.connectionCount } }
        return count
    }

    /// How long clients have to read their last responses.
    private static let drainTime: Duration = .seconds(5)

    private func drain(_ cores: EventLoopCores) async {
        let deadline = ContinuousClock.now + Self.drainTime
        for core in 0..<cores.coreCount { await onCore(core, of: cores) { $0.gateway.drain() } }
        var open = await connectionCount(cores)
        while open > 0, ContinuousClock.now < deadline {
            await pause(.milliseconds(10))
            open = await connectionCount(cores)
        }
        if open > 0 { logger.warning("closing \(open) connections that did not read their last responses in time") }
    }

    private func onCore<Value: Sendable>(_ core: Int, of cores: EventLoopCores, _ body: @escaping @Sendable (NodeCore) -> Value) async
        -> Value
    {
        await withCheckedContinuation { (done: CheckedContinuation<Value, Never>) in
            cores.loop(of: core).execute {
                guard let nodeCore = cores.body(of: core) as? NodeCore else { violated("every core runs a NodeCore") }
                done.resume(returning: body(nodeCore))
            }
        }
    }

    /// Returns early if cancelled, because the process is then shutting down.
    private func pause(_ duration: Duration) async {
        do { try await Task.sleep(for: duration) } catch { return }
    }
}
