import Environment
import Foundation
import Testing

@testable import ClusterTools

/// Upgrades of a model cluster, with faults and interruptions from a seed.
struct UpgradeCourseTests {
    private struct Node {
        enum Life { case down, behind, whole }

        var life = Life.whole
        var isActive = true
        var leads = 3
        /// By a command or after a crash: from outside the two look the same.
        var restarts = 0
        /// Its connection has ended since the last look.
        var wasAway = false
        var staysDown = false
    }

    private struct World {
        var random: SeededRandom
        var nodes: [Node]
        var command = UpgradeCourse.CommandState.succeeded
        /// Whom the running command is to restart.
        var target: Int?
        var faults = 0.0

        mutating func tick() {
            if command == .running, random.chance(0.4) {
                if let index = target.take() {
                    goDown(index)
                } else {
                    command = random.chance(faults) ? .failed("has failed") : .succeeded
                }
            }
            for index in nodes.indices {
                if random.chance(faults / 50) { goDown(index) }
                if nodes[index].life == .whole, random.chance(faults / 5) { nodes[index].life = .behind }
                guard random.chance(0.5), !nodes[index].staysDown else { continue }
                if nodes[index].life == .down { nodes[index].restarts += 1 }
                nodes[index].life = nodes[index].life == .down ? .behind : .whole
                nodes[index].leads = nodes[index].isActive ? 3 : max(0, nodes[index].leads - 1)
            }
        }

        private mutating func goDown(_ index: Int) {
            (nodes[index].life, nodes[index].leads, nodes[index].wasAway) = (.down, 0, true)
            nodes[index].staysDown = random.chance(faults)
        }

        mutating func look() -> UpgradeObservation {
            var observation = UpgradeObservation(nodeCount: nodes.count)
            for (index, node) in nodes.enumerated() {
                let id = Int32(index)
                if node.life == .down || node.wasAway {
                    observation.silent[id] = "away"
                } else if node.isActive {
                    observation.active.insert(id)
                }
                if node.life != .whole || node.wasAway { observation.lacks.append(.init(node: id, text: "not whole")) }
                observation.leaderships[id] = node.leads
                nodes[index].wasAway = false
            }
            return observation
        }

        /// One run of the command, until it finishes, stops or is ended.
        mutating func run(_ stored: inout UpgradeProgress, _ again: Comment) throws -> UpgradeCourse.Step? {
            let rules = UpgradeCourse.Rules(patience: .seconds(100), settleTime: .seconds(3))
            var course = UpgradeCourse(nodes: nodes.indices.map { Int32($0) }, progress: stored, rules: rules)
            let resumed = stored.turn?.node
            var restartsBefore = Int.max
            for second in 0..<5000 {
                let atLastLook = nodes
                tick()
                let observation = look()
                let step = course.next(observation, command: command, at: .seconds(second))
                if case .done(let id) = step {
                    try #require(nodes[Int(id)].restarts > restartsBefore && command == .succeeded && observation.lacks.isEmpty, again)
                }
                stored = course.progress
                if random.chance(faults / 5) { return nil }
                switch step {
                case .finish, .stop: return step
                case .wait, .done: try #require(observation.silent.keys.allSatisfy { $0 == stored.turn?.node }, again)
                case .drain(let id): nodes[Int(id)].isActive = false
                case .activate(let id): nodes[Int(id)].isActive = true
                case .restart(let id):
                    let node = nodes[Int(id)]
                    try #require(nodes.indices.allSatisfy { $0 == id || nodes[$0].life == .whole }, again)
                    try #require(command != .running && !stored.done.contains(id), again)
                    try #require(node.life == .whole ? node.leads == 0 : id == resumed, again)
                    (command, restartsBefore) = (.running, atLastLook[Int(id)].restarts)
                    target = random.chance(faults) ? nil : Int(id)
                }
            }
            Issue.record("it waits for ever; \(again.rawValue)")
            return nil
        }
    }

    @Test(arguments: [true, false]) func nodesThatAllLackTheirTokenKeysTakeTurns(isRepaired: Bool) {
        func observe(lacking: [Int32]) -> UpgradeObservation {
            var observation = UpgradeObservation(nodeCount: 3)
            observation.lacks = lacking.map { .init(node: $0, text: "no keys", needsRestart: true) }
            return observation
        }
        let rules = UpgradeCourse.Rules(patience: .seconds(60), settleTime: .zero)
        var course = UpgradeCourse(nodes: [1, 2, 3], progress: UpgradeProgress(), rules: rules)
        let unhealthy = UpgradeCourse.Step.wait("the cluster is not healthy: no keys")
        #expect(course.next(observe(lacking: [2, 3]), command: .succeeded, at: .zero) == unhealthy, "only node 1 serves clients")
        #expect(course.next(observe(lacking: [1, 2, 3]), command: .succeeded, at: .zero) == .restart(1))
        var away = observe(lacking: [2, 3])
        away.silent[1] = "refused"
        _ = course.next(away, command: .running, at: .zero)
        let back = observe(lacking: isRepaired ? [2, 3] : [1, 2, 3])
        let steps = (0..<3).map { _ in course.next(back, command: .succeeded, at: .zero) }
        #expect(steps.last == (isRepaired ? .restart(2) : .wait("node 1 is back, and the cluster is not healthy: no keys")))
    }

    @Test func onlyOneNodeIsEverAwayAndAllAreRestartedInTheEnd() throws {
        let bounds = (ProcessInfo.processInfo.environment["MARTLET_SEEDS"] ?? "").split(separator: ".").compactMap { UInt64($0) }
        for seed in bounds.count == 2 ? bounds[0]...bounds[1] : 1...200 {
            let again: Comment = "repeat: MARTLET_SEEDS=\(seed)..\(seed) swift test --filter UpgradeCourseTests"
            var world = World(random: SeededRandom(seed: seed), nodes: Array(repeating: Node(), count: 3 + Int(seed % 3)))
            world.nodes[1].isActive = seed % 5 != 0
            let wereActive = world.nodes.map(\.isActive)
            var stored = UpgradeProgress()
            for _ in 0..<seed % 7 {
                world.faults = 0.15
                _ = try world.run(&stored, again)
                world.faults = 0
                // The next run waits for the lock. The operator mends all nodes but the unfinished one.
                while world.command == .running { world.tick() }
                for index in world.nodes.indices {
                    world.nodes[index].wasAway = false
                    if Int32(index) != stored.turn?.node { (world.nodes[index].life, world.nodes[index].staysDown) = (.whole, false) }
                }
            }
            let last = try world.run(&stored, again)
            #expect(last == .finish, again)
            #expect(world.nodes.map(\.isActive) == wereActive, again)
            #expect(world.nodes.allSatisfy { seed % 7 == 0 ? $0.restarts == 1 : $0.restarts >= 1 }, again)
        }
    }
}
