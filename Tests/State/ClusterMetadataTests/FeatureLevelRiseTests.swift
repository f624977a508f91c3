import Environment
import KafkaProtocol
import Testing

@testable import ClusterMetadata

@Suite struct FeatureLevelRiseTests {
    private static let day: Int64 = 86_400_000
    private let old = FeatureLevel.first...FeatureLevel(19)
    private let new = FeatureLevel(19)...FeatureLevel(20)
    private var image = MetadataImage()

    private mutating func register(_ id: Int32, _ features: ClosedRange<FeatureLevel>, at time: Int64 = 0) {
        let endpoints = [Endpoint(listener: "PLAINTEXT", host: "node-\(id)", port: 9092)]
        let record = NodeRecord(id: NodeID(id), directory: 1, rack: nil, endpoints: endpoints, features: features)
        // The last release logs no window.
        let window = image.rollbackWindow(for: record, of: features == old ? .zero : .seconds(86_400), at: WallTime(milliseconds: time))
        for command in window + record.registration(in: image) { image.replay(command) }
    }

    private mutating func repair(at time: Int64) {
        for command in image.rollbackDeadlineRepair(of: .seconds(86_400), at: WallTime(milliseconds: time)) { image.replay(command) }
    }

    private mutating func level(at time: Int64?) -> Int16 {
        let now = time.map { WallTime(milliseconds: $0) }
        for command in image.featureLevelRaise(toAtLeast: new.lowerBound, at: now, isFirstStart: false) { image.replay(command) }
        return image.featureLevel.rawValue
    }

    @Test mutating func theLevelRisesADayAfterTheLastNodeWasUpgraded() {
        for id in Int32(1)...3 { register(id, old) }
        for id in Int32(1)...2 { register(id, new) }
        #expect(level(at: 5 * Self.day) == 19)
        register(3, new, at: 5 * Self.day)
        // A restart is no upgrade.
        register(1, new, at: 6 * Self.day - 2)
        #expect(level(at: 6 * Self.day - 1) == 19 && level(at: nil) == 19)
        #expect(image.facts.first { $0.definition.name == "cluster.feature.level.rises.ms" }?.value == "\(6 * Self.day)")
        #expect(level(at: 6 * Self.day) == 20)
    }

    @Test mutating func anUpgradeAfterARollbackGetsAWholeDayAgain() {
        for features in [old, new, old] { register(1, features) }
        register(1, new, at: 7 * Self.day)
        #expect(level(at: 8 * Self.day - 1) == 19 && level(at: 8 * Self.day) == 20)
    }

    @Test(arguments: [-400, 400] as [Int64])
    mutating func aWrongClockOfTheLastNodeNeitherEndsNorProlongsTheDay(days: Int64) {
        for id in Int32(1)...2 { register(id, old) }
        register(1, new)
        #expect(level(at: 0) == 19)
        repair(at: 5 * Self.day)
        register(2, new, at: (5 + days) * Self.day)
        repair(at: 5 * Self.day)
        #expect(level(at: 6 * Self.day - 1) == 19 && level(at: 6 * Self.day) == 20)
    }

    @Test mutating func replacingTheNodesIsAnUpgradeToo() {
        register(1, old)
        register(2, new, at: Self.day)
        image.replay(.unregisterNode(NodeID(1)))
        #expect(level(at: 2 * Self.day - 1) == 19 && level(at: 2 * Self.day) == 20)
    }

    @Test mutating func aNewClusterDoesNotWait() {
        register(1, new)
        image.replay(.registerNode(NodeRecord(id: NodeID(2), directory: 1, rack: nil, endpoints: [])))
        register(3, new)
        #expect(level(at: nil) == 19, "node 2 may hold the level")
        register(2, new)
        #expect(level(at: nil) == 20)
    }

    @Test mutating func anOlderClusterReachesTheLowestLevelWithoutItsMissingNode() {
        for id in Int32(1)...3 { register(id, .first...FeatureLevel(9)) }
        image.replay(.raiseFeatureLevel(FeatureLevel(9)))
        #expect(image.objection(to: NodeID(1), knowing: new) == nil)
        register(1, new)
        #expect(level(at: nil) == 19 && level(at: 9 * Self.day) == 19)
        #expect(image.objection(to: NodeID(3), knowing: .first...FeatureLevel(9))?.contains("upgrade it") == true)
    }

    @Test mutating func finalizingRaisesTheLevelAtOnceIfAllNodesSupportIt() {
        for id in Int32(1)...2 { register(id, old) }
        register(1, new)
        #expect(level(at: 0) == 19 && image.updateFeature(FeatureLevel.name, to: new.upperBound).value?.kind == .invalidFeatureLevel)
        register(2, new)
        for command in image.updateFeature(FeatureLevel.name, to: new.upperBound).commands { image.replay(command) }
        image.replay(.raiseFeatureLevel(.first))
        #expect(image.featureLevel == new.upperBound)
    }
}
