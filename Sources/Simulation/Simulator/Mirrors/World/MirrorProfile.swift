import Environment
import Mirror
import MirrorLinks
import Node

/// The parameters of a ``MirrorSimulation``.
struct MirrorProfile {
    let seed: UInt64
    let scenario: MirrorScenario
    /// Where faults strike. A single site is struck at every step, and each of several at half of the steps.
    let sites: [FaultSite]
    private(set) var source: Profile
    private(set) var target: Profile
    /// The longest one-way delay between the clusters.
    let linkDelay: Duration

    /// Long enough that no fault removes a member. A group that is empty on the source has therefore left it.
    static let sessionTimeout = Duration.seconds(20)

    init(seed: UInt64, nodes: Int?) {
        self.seed = seed
        scenario = MirrorScenario(seed: seed)
        switch Int(seed / 10 % 10) {
        case 0: sites = []
        case let site where site <= FaultSite.allCases.count: sites = [FaultSite.allCases[site - 1]]
        default: sites = FaultSite.allCases
        }
        var random = SeededRandom(seed: seed ^ 0x4D49_5252_4F52)
        if case .drill = scenario {
            source = Self.archivingCluster(using: &random)
        } else {
            // A transaction tears when its partitions have different leaders.
            source = Self.cluster(nodes: nodes ?? (scenario == .failover ? 3 : nil), isFaulty: sites.contains(.source), using: &random)
        }
        target = Self.cluster(nodes: nodes, isFaulty: sites.contains(.target), using: &random)
        linkDelay = .milliseconds(random.pick(1, 5, 30))
        // Tests rely on what the first seeds and the drills do.
        guard (400..<MirrorScenario.firstDrillSeed).contains(seed) else { return }
        source.addCores(seed: seed)
        target.addCores(seed: seed)
    }

    private static func cluster(nodes: Int?, isFaulty: Bool, using random: inout SeededRandom) -> Profile {
        var profile = Profile()
        profile.startsRecent = true
        profile.nodes = nodes ?? (random.chance(isFaulty ? 0.8 : 0.4) ? 3 : 1)
        profile.cores = random.pick(1, 1, 2)
        // Every node runs the newest release from its first start.
        profile.duration = .zero
        profile.faultPause = .seconds(1)
        profile.misfortunes.removeAll { [.lostDisk, .wallJump, .checkpoint].contains($0) }
        profile.downMax = .milliseconds(random.pick(50, 500, 2000))
        profile.pauseMax = .milliseconds(1500)
        profile.cutMax = .milliseconds(1500)
        profile.traffic.fullMax = .milliseconds(500)
        profile.delayMax = .microseconds(random.pick(200, 2000, 5000))
        profile.syncMax = .microseconds(random.pick(100, 3000, 10_000))
        profile.driftMax = random.pick(0, 500)
        profile.limits.groups.shards = random.pick(1, 2)
        profile.limits.groups.disconnectGrace = sessionTimeout
        profile.limits.groups.unheardMin = sessionTimeout
        profile.limits.raft.electionTicks = random.pick(5, 10)
        profile.limits.raft.appliedEntriesKept = random.pick(0, 256)
        profile.limits.journal.growthBytes = 4096
        profile.limits.journal.freeBytesReserve = 200_000
        profile.limits.journal.segmentBytes = random.pick(20_000, 1 << 20)
        profile.limits.journal.totalBytesMax = profile.limits.journal.segmentBytes * 4
        profile.limits.journal.uncheckpointedBytesMax = random.pick(20_000, 500_000)
        profile.limits.recordLog.tailBytesMax = random.pick(0, 4 << 20)
        profile.limits.recordLog.retentionInterval = .milliseconds(500)
        profile.limits.fetchBytesMax = random.pick(3000, 55 << 20)
        return profile
    }

    /// Three nodes. A few records fill an object, so they are uploaded long before the registry's would be due.
    private static func archivingCluster(using random: inout SeededRandom) -> Profile {
        var profile = cluster(nodes: 3, isFaulty: true, using: &random)
        profile.traffic.isArchived = true
        profile.traffic.shrinksArchiveLimits = false
        profile.limits.archive.objectBytesMax = 3 * DrillProducer.paddingBytes
        profile.limits.archive.delayMax = .seconds(random.pick(3, 600))
        // Schema ids are unique only while the nodes' clocks differ by less than an outage lasts.
        profile.misfortunes.removeAll { $0 == .clockJump }
        return profile
    }

    /// Shortens intervals, so that a migration takes seconds.
    static func shorten(_ configuration: inout NodeConfiguration) {
        configuration.settings["group.consumer.session.timeout.ms"] = "\(sessionTimeout.milliseconds)"
        configuration.settings["group.consumer.heartbeat.interval.ms"] = "200"
        var links = configuration.limits.links
        links.topicInterval = .milliseconds(700)
        links.offsetInterval = .milliseconds(500)
        links.groupQuiet = .seconds(1)
        links.stallMax = .seconds(2)
        links.requestTimeout = .milliseconds(1500)
        links.operationWaitMax = .seconds(5)
        links.holdMax = .milliseconds(300)
        configuration.limits.links = links
        var pacing = configuration.limits.mirrorPacing
        pacing.queryTimeout = .milliseconds(1500)
        pacing.transferTimeout = .milliseconds(1500)
        pacing.holdMax = .seconds(2)
        pacing.roundInterval = .milliseconds(400)
        pacing.metadataInterval = .seconds(2)
        pacing.staleEpochMax = .seconds(8)
        pacing.firstCopyMin = .seconds(1)
        configuration.limits.mirrorPacing = pacing
    }
}

extension SeededRandom {
    mutating func pick<Value>(_ choices: Value...) -> Value { choices[Int.random(in: choices.indices, using: &self)] }

    mutating func duration(upTo longest: Duration) -> Duration {
        .nanoseconds(Int64.random(in: 0...longest.nanosecondsSaturating, using: &self))
    }
}
