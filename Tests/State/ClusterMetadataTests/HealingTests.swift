import ClusterMetadata
import Environment
import KafkaProtocol
import Placement
import Testing

/// When the controller heals and balances, and how it starts and cancels moves.
struct HealingTests {
    private var image = MetadataImage()
    private var conditions = NodeConditions()

    /// One node for each letter, which is its rack, and a topic of this many partitions on the first three.
    private mutating func form(_ racks: String, partitions: Int32 = 6) {
        for (index, rack) in racks.enumerated() {
            let id = NodeID(Int32(index + 1))
            image.replay(.registerNode(NodeRecord(id: id, directory: 1, rack: "\(rack)", endpoints: [], features: FeatureLevel.known)))
            conditions.disks[id] = DiskSpace(volumeBytes: 1 << 40, storedBytes: 0, roomBytes: 1 << 40)
            guard index == 2 else { continue }
            apply(image.featureLevelRaise(toAtLeast: FeatureLevel.known.lowerBound, at: nil, isFirstStart: true))
            image.replay(.placeShards(ShardPlacement(count: 4, replicas: [1, 2, 3].map { NodeID($0) })))
            create(TopicCreation(name: "t", id: KafkaUUID(high: 1, low: 1), partitions: partitions, replicationFactor: 3))
        }
    }

    @discardableResult
    private mutating func create(_ topic: TopicCreation) -> Result<TopicRecord, OperationError> {
        let defaults = TopicDefaults(partitions: 1, replicationFactor: 1)
        let decision = image.createTopics([topic], defaults: defaults, limits: MetadataLimits(), conditions: conditions)
        apply(decision.commands)
        return decision.value[0]
    }

    /// Through the log's encoding, and then through a checkpoint's.
    private mutating func apply(_ commands: [MetadataCommand]) {
        do {
            for command in commands { image.replay(try MetadataCommand(decoding: command.encoded(at: image.featureLevel))) }
            image = try MetadataImage(decoding: image.encoded)
        } catch {
            Issue.record(error)
        }
    }

    private func rules(_ mode: BalanceMode = .heal) -> PlacementRules { PlacementRules(image, conditions, mode: mode) }

    private func plan(_ mode: BalanceMode = .heal) -> MovePlan { MovePlan(rules(mode), sizes: [:]) }

    private mutating func move(_ partition: Int32, to nodes: [Int32], isManual: Bool = true) {
        let move = PartitionMove(topic: "t", partition: partition, replicas: nodes.map { NodeID($0) })
        apply(image.movePartitions([move], isManual: isManual).commands)
    }

    @Test mutating func onlyANewClusterHealsByDefault() {
        func mode(from level: FeatureLevel, isFirstStart: Bool, settings: [String: String] = [:]) -> BalanceMode {
            var image = MetadataImage()
            image.replay(.raiseFeatureLevel(level))
            image.replay(.registerNode(NodeRecord(id: NodeID(1), directory: 1, rack: nil, endpoints: [], features: FeatureLevel.known)))
            let partition = PartitionRecord(group: .firstPartition, replicas: [NodeID(1)])
            image.replay(.createTopic(TopicRecord(name: "t", id: KafkaUUID(high: 1, low: 1), partitions: [partition], configs: [:])))
            for command in image.featureLevelRaise(toAtLeast: FeatureLevel.known.lowerBound, at: nil, isFirstStart: isFirstStart) {
                image.replay(command)
            }
            return BalanceMode(BrokerSettings(staticConfigs: settings), in: image)
        }
        #expect(mode(from: .first, isFirstStart: true) == .heal)
        #expect(mode(from: .first, isFirstStart: false) == .off && mode(from: FeatureLevel(15), isFirstStart: true) == .off)
        #expect(mode(from: FeatureLevel(15), isFirstStart: false, settings: ["auto.balance.mode": "balance"]) == .balance)
    }

    @Test mutating func aNodeIsReplacedOnlyWhenItIsDeadAndTheModeAllows() {
        form("abcabc")
        conditions.outages[NodeID(3)] = .absent
        #expect(plan().isEmpty && !rules().mayNeedMoves)
        conditions.outages[NodeID(3)] = .dead
        #expect(plan(.off).isEmpty && rules(.off).voters.contains(NodeID(3)))
        #expect(rules().mayNeedMoves && plan().moves.count == 6 && plan().moves.allSatisfy { $0.adding == [NodeID(6)] })
        #expect(!rules().voters.contains(NodeID(3)))
    }

    @Test(arguments: [([3, 6], "the whole rack c is down"), ([3, 4, 5], "half of the nodes")] as [([Int32], String)])
    mutating func anOutageIsNotHealed(down: [Int32], reason: String) {
        form("abcabc")
        create(TopicCreation(name: "u", id: KafkaUUID(high: 2, low: 2), partitions: 6, replicationFactor: 3))
        for node in down { conditions.outages[NodeID(node)] = .dead }
        #expect(plan().isEmpty && rules().healingPause?.contains(reason) == true)
    }

    /// Begins the plan's moves, and lets all reassignments end.
    private mutating func carryOutPlan() {
        apply(MoveQueue.begin(plan().moves, in: image).commands)
        let partitions = image.topics.values.flatMap(\.partitions)
        apply(image.endMoves(arrivedAt: Dictionary(uniqueKeysWithValues: partitions.map { ($0.group, $0.replicas) })).commands)
    }

    @Test mutating func nodesThatDieInSuccessionAreNoOutageAndGetTheirReplicasBack() {
        form("abcabc")
        move(0, to: [3, 4, 5])
        carryOutPlan()
        let before = image.topics["t"]?.partitions
        for node in [NodeID(3), NodeID(6), NodeID(1)] {
            conditions.outages[node] = .dead
            carryOutPlan()
            #expect(image.placement.totals.replicas(on: node) == 0 && rules().healingPause == nil)
        }
        conditions.outages = [:]
        #expect(plan(.off).isEmpty)
        carryOutPlan()
        #expect(image.topics["t"]?.partitions == before && image.placement.homes.isEmpty && image.placement.manual.count == 1)
    }

    private mutating func register(_ id: Int32, rack: String, features: ClosedRange<FeatureLevel> = FeatureLevel.known) {
        apply(NodeRecord(id: NodeID(id), directory: 1, rack: rack, endpoints: [], features: features).registration(in: image))
        conditions.disks[NodeID(id)] = DiskSpace(volumeBytes: 1 << 40, storedBytes: 0, roomBytes: 1 << 40)
    }

    private mutating func heal(_ id: Int32) {
        conditions.outages[NodeID(id)] = .dead
        carryOutPlan()
        #expect(replicas(on: id) == 0)
    }

    private func replicas(on id: Int32) -> Int { image.placement.totals.replicas(on: NodeID(id)) }

    @Test mutating func aReassignmentOrADecommissionEndsADeadNodesClaim() {
        form("abcd")
        heal(3)
        move(0, to: [4, 2, 1])
        #expect(image.placement.homes.count == 5)
        apply([.unregisterNode(NodeID(3))])
        register(5, rack: "c")
        #expect(image.placement.homes.isEmpty && plan().moves.isEmpty)
    }

    @Test(arguments: [true, false]) mutating func aDecommissionLeavesAnotherNodesClaim(isDead: Bool) {
        form("abcde")
        func places() -> [Int?]? { image.topics["t"]?.partitions.map { $0.replicas.firstIndex(of: NodeID(3)) } }
        let before = places()
        heal(3)
        if isDead { heal(2) }
        image.replay(.setBrokerConfigs(node: NodeID(2), [ConfigUpdate(name: NodeState.setting, value: "leaving")]))
        carryOutPlan()
        #expect(replicas(on: 2) == 0)
        apply([.placeShards(ShardPlacement(count: 4, replicas: [1, 4, 5].map { NodeID($0) })), .unregisterNode(NodeID(2))])
        conditions.outages = [:]
        carryOutPlan()
        let after = places()
        #expect(after == before && plan().moves.isEmpty && image.placement.homes.isEmpty)
    }

    @Test mutating func aReturnedNodeGetsItsReplicasAlthoughAnotherHasJoined() {
        form("abcd")
        heal(3)
        register(5, rack: "c")
        #expect(plan().moves.isEmpty)
        conditions.outages = [:]
        carryOutPlan()
        #expect((Int32(3)...5).map { replicas(on: $0) } == [6, 0, 0] && image.placement.homes.isEmpty)
    }

    private var reasons: Set<String> { Set(image.topics["t"]?.partitions.map { image.reason(forMoving: $0, conditions) } ?? []) }

    private mutating func reportInSync(_ id: Int32) {
        for group in image.moves.keys { conditions.inSync[group] = [NodeID(id)] }
    }

    @Test mutating func healingGoesOnWhereTheReturnedNodeIsNotInSync() throws {
        form("abca")
        conditions.outages[NodeID(3)] = .dead
        apply(MoveQueue.begin(plan().moves, in: image).commands)
        // Its disk is empty, or it crashes before it has caught up.
        for outage in [nil, NodeConditions.Outage.down, nil] {
            conditions.outages[NodeID(3)] = outage
            #expect(plan().moves.isEmpty && plan().running.count == 6)
        }
        reportInSync(1)
        #expect(reasons == ["node 3 was dead, and is not in sync yet"])
        conditions.inSync = [try #require(image.partition("t", 2)).group: [NodeID(3)]]
        #expect(plan().moves.map(\.partition) == [2])
    }

    /// Node 4 was merely started, in a third rack, and healing has begun to replace node 2 with it.
    private mutating func healOntoANewRack() {
        form("aabc")
        conditions.outages[NodeID(2)] = .dead
        let voters = settleVoters()
        apply(MoveQueue.begin(plan().moves, in: image).commands)
        #expect(voters == [1, 3, 4] && replicas(on: 4) == 6)
    }

    @Test(arguments: [true, false]) mutating func aStartedNodeInANewRackKeepsNothingOfAReturnedNode(haveMovesEnded: Bool) {
        healOntoANewRack()
        if haveMovesEnded { carryOutPlan() }
        conditions.outages = [:]
        reportInSync(2)
        #expect(plan(.balance).moves.allSatisfy { $0.to.contains(NodeID(4)) } && rules(.balance).voters.contains(NodeID(4)))
        carryOutPlan()
        let voters = settleVoters()
        #expect(voters == [1, 2, 3] && replicas(on: 4) == 0 && plan().isEmpty && image.placement.homes.isEmpty)
    }

    @Test mutating func aRequestedRunLetsTheNodeInTheNewRackKeepWhatItHas() {
        healOntoANewRack()
        carryOutPlan()
        apply(BalanceRun.start(in: image, includesManual: false).commands)
        apply(BalanceRun.finish(in: image, plannedFor: image).commands)
        conditions.outages = [:]
        let voters = settleVoters()
        #expect(voters == [1, 3, 4] && plan().isEmpty && !image.placement.isBalanceRequested)
    }

    @Test(arguments: [BalanceMode.heal, .off]) mutating func healingIsCancelledWhenTheNodeReturns(mode: BalanceMode) {
        form("abca")
        let before = image.topics["t"]?.partitions
        conditions.outages[NodeID(3)] = .dead
        apply(MoveQueue.begin(plan().moves, in: image).commands)
        #expect(replicas(on: 3) == 0 && plan().moves.isEmpty && reasons == ["node 3 is dead"])
        // Another node's failure does not delay that.
        conditions.outages = [NodeID(2): .down]
        reportInSync(3)
        #expect(rules(mode).mayNeedMoves && plan(mode).moves.map(\.explanation) == Array(repeating: "node 3 has returned", count: 6))
        apply(MoveQueue.begin(plan(mode).moves, in: image).commands)
        #expect(image.topics["t"]?.partitions == before && reasons == ["its move was cancelled"])
        carryOutPlan()
        #expect(image.moves.isEmpty && image.placement.homes.isEmpty)
    }

    @Test mutating func ofTwoDeadNodesOnlyTheOneThatReturnsKeepsItsReplica() throws {
        form("abcdefg", partitions: 1)
        move(0, to: [1, 2, 3, 4, 5], isManual: false)
        carryOutPlan()
        conditions.outages = [NodeID(2): .dead, NodeID(4): .dead]
        apply(MoveQueue.begin(plan().moves, in: image).commands)
        let standIn = try #require(image.partition("t", 0)).replicas[1].rawValue
        conditions.outages[NodeID(4)] = nil
        reportInSync(4)
        apply(MoveQueue.begin(plan().moves, in: image).commands)
        #expect(image.partition("t", 0)?.replicas.map(\.rawValue) == [1, standIn, 3, 4, 5] && standIn > 5 && plan().moves.isEmpty)
    }

    @Test mutating func aReturnAndARackRepairAreNotCancelled() {
        form("abcab", partitions: 1)
        heal(3)
        conditions.outages = [:]
        apply(MoveQueue.begin(plan().moves, in: image).commands)
        #expect(plan().moves.isEmpty && reasons == ["node 3 has returned"])
        carryOutPlan()
        heal(3)
        register(6, rack: "d")
        apply(MoveQueue.begin(plan(.balance).moves, in: image).commands)
        reportInSync(1)
        #expect(replicas(on: 6) == 1 && plan(.balance).moves.isEmpty && reasons == ["spreads its replicas over the racks"])
    }

    @Test mutating func aStartedNodeGetsVotesAndReplicasOnlyOnRequest() {
        form("aabcb")
        #expect(rules().voters.map(\.rawValue) == [1, 2, 3] && plan().isEmpty)
        #expect(rules(.balance).voters.count == 5)
        apply(BalanceRun.start(in: image, includesManual: false).commands)
        #expect(rules(.off).voters.count == 5 && plan(.off).moves.count == 6)
    }

    @Test mutating func healingRepairsTheRacksOfAPartitionThatWasCreatedWhileARackWasDown() {
        form("abac", partitions: 1)
        conditions.outages[NodeID(4)] = .down
        create(TopicCreation(name: "u", id: KafkaUUID(high: 2, low: 2), partitions: 2, replicationFactor: 3))
        conditions.outages = [:]
        #expect(plan().moves.map(\.topic) == ["u", "u"])
    }

    /// Applies the controller's changes until it has no more.
    private mutating func settleVoters(_ mode: BalanceMode = .heal) -> [Int32] {
        for _ in 1...4 { apply(rules(mode).upkeep()) }
        #expect(rules(mode).upkeep().isEmpty)
        return image.shards?.replicas.map(\.rawValue).sorted() ?? []
    }

    @Test mutating func aStartedNodeVotesOnlyUntilTheDeadVoterReturns() {
        form("abcde")
        conditions.outages[NodeID(3)] = .dead
        let during = settleVoters()
        conditions.outages = [:]
        let after = settleVoters()
        #expect(during.count == 3 && !during.contains(3) && after == [1, 2, 3] && image.placement.homes.isEmpty)
    }

    @Test mutating func fiveVotersStayFiveAndBecomeFiveAgain() {
        form("abcde")
        var counts = [settleVoters(.balance).count, settleVoters().count]
        for node: Int32 in [4, 5] { conditions.outages[NodeID(node)] = .dead }
        counts.append(settleVoters().count)
        conditions.outages = [:]
        counts.append(settleVoters().count)
        #expect(counts == [5, 5, 3, 5] && image.placement.homes.isEmpty)
    }

    @Test mutating func nodesThatStartLaterFillTheGapsOfFiveVoters() {
        form("abcde")
        var voters = [settleVoters(.balance)]
        for node: Int32 in [4, 5] { conditions.outages[NodeID(node)] = .dead }
        voters.append(settleVoters())
        for (id, rack) in zip(Int32(6)..., ["d", "e"]) {
            register(id, rack: rack)
            voters.append(settleVoters())
        }
        conditions.outages = [:]
        voters.append(settleVoters())
        #expect(voters == [[1, 2, 3, 4, 5], [1, 2, 3], [1, 2, 3], [1, 2, 3, 6, 7], [1, 2, 3, 4, 5]])
    }

    @Test mutating func aCordonedNodeDoesNotHideThatTheOtherDisksAreTooFull() {
        form("abcde")
        for node in image.nodes.keys { conditions.disks[node] = DiskSpace(volumeBytes: 1000, storedBytes: 750, roomBytes: 250) }
        conditions.cordoned = [NodeID(4)]
        let sizes = Dictionary(uniqueKeysWithValues: image.topics.values.flatMap(\.partitions).map { ($0.group, Int64(1 << 30)) })
        #expect(rules().irreplaceableNodes(sizes: sizes).map(\.rawValue) == [1, 2, 3])
    }

    @Test mutating func aFailingListenerCountsIfItWorksOnTheNodeThatBootstrappedAlone() {
        form("a")
        apply(image.featureLevelRaise(toAtLeast: FeatureLevel.known.lowerBound, at: nil, isFirstStart: true))
        image.replay(.placeShards(ShardPlacement(count: 4, replicas: [NodeID(1)])))
        apply(rules().upkeep())
        for id: Int32 in 2...3 { register(id, rack: "a") }
        let voters = settleVoters()
        for id: Int32 in 1...3 {
            conditions.addresses[NodeID(id)] = .reached
            conditions.listeners[NodeID(id)] = ["INSIDE": true, "OUTSIDE": id == 1]
        }
        #expect(voters == [1, 2, 3] && conditions.wronglyAdvertised(in: image) == [NodeID(2), NodeID(3)])
    }

    @Test(arguments: [("abcd", 51, 53), ("abca", 34, 36)] as [(String, Int64, Int64)])
    mutating func fourNodesHealFullyOnlyBelowAShareOfTheirDisks(racks: String, fitting: Int64, excessive: Int64) throws {
        form(racks, partitions: 1)
        let created = create(TopicCreation(name: "u", id: KafkaUUID(high: 2, low: 2), partitions: 120, replicationFactor: 3))
        let partitions = try created.get().partitions
        let sizes = Dictionary(uniqueKeysWithValues: partitions.map { ($0.group, Int64(1000)) })
        var found: [Bool] = []
        for percent in [fitting, excessive] {
            for node in image.nodes.keys {
                let stored = 1000 * Int64(partitions.count { $0.replicas.contains(node) })
                let usable = stored * 100 / percent
                conditions.disks[node] = DiskSpace(volumeBytes: usable, storedBytes: stored, roomBytes: usable - stored)
            }
            found.append(HealingRoom(rules().nodes).mayBeShort && !rules().irreplaceableNodes(sizes: sizes).isEmpty)
        }
        #expect(found == [false, true])
    }

    @Test mutating func theModeThatAppliesIsDescribed() {
        func described(_ settings: [String: String] = [:]) -> String? {
            let configs = EffectiveConfigs(image, node: NodeID(1), staticConfigs: settings).describeNode()
            return configs.first { $0.definition.name == "auto.balance.mode" }?.value
        }
        #expect(described() == "off")
        form("abc")
        #expect(described() == "heal" && described(["auto.balance.mode": "balance"]) == "balance")
    }

    @Test mutating func aDeadEmptyNodeOfAnOldReleaseDoesNotPauseHealing() {
        form("abcde")
        let newer = FeatureLevel.first...FeatureLevel(FeatureLevel.known.upperBound.rawValue + 1)
        for (id, rack) in zip(Int32(1)..., "abcd") { register(id, rack: "\(rack)", features: newer) }
        conditions.outages = [NodeID(3): .dead, NodeID(5): .absent]
        #expect(plan().isEmpty)
        conditions.outages[NodeID(5)] = .dead
        #expect(plan().moves.count == 6 && rules().healingPause == nil)
    }

    @Test mutating func oneReachableNodeShowsThatTheOthersAreWronglyAdvertised() {
        form("abc")
        conditions.addresses = [NodeID(1): .reached, NodeID(2): .unreachable, NodeID(3): .unreachable]
        #expect(conditions.wronglyAdvertised(in: image) == [NodeID(2), NodeID(3)])
    }

    @Test mutating func aDrainedNodeIsReportedAndNotReplaced() {
        form("abcd")
        image.replay(.setBrokerConfigs(node: NodeID(2), [ConfigUpdate(name: NodeState.setting, value: "drained")]))
        conditions.outages[NodeID(2)] = .dead
        #expect(plan().isEmpty && rules().healingPause?.contains("cluster activate 2") == true)
    }

    @Test mutating func oneFailingListenerCountsIfItWorksOnTheOthers() {
        form("abcde")
        for id: Int32 in 1...5 {
            conditions.addresses[NodeID(id)] = .reached
            conditions.listeners[NodeID(id)] = ["INSIDE": true, "OUTSIDE": id <= 3, "HOST": id == 1]
        }
        #expect(conditions.wronglyAdvertised(in: image) == [NodeID(4), NodeID(5)])
        #expect(rules(.balance).pause?.contains("node 4 cannot be reached") == true && rules(.balance).voters.count == 3)
        // Release 0.7.0 reports no listeners.
        for id: Int32 in 1...2 { conditions.listeners[NodeID(id)] = [:] }
        #expect(conditions.wronglyAdvertised(in: image).isEmpty && rules(.balance).voters.count == 5)
        // The addresses are meant for another network.
        conditions.addresses = conditions.addresses.mapValues { _ in .unreachable }
        #expect(conditions.wronglyAdvertised(in: image).isEmpty && rules(.balance).voters.count == 5)
    }

    @Test(arguments: [true, false]) mutating func balancingGivesANodeNothingUntilItsAddressWorks(isRequested: Bool) {
        form("abcde")
        let mode: BalanceMode = isRequested ? .off : .balance
        if isRequested { apply(BalanceRun.start(in: image, includesManual: false).commands) }
        for id: Int32 in 1...4 { conditions.addresses[NodeID(id)] = .reached }
        for (state, reason) in [(AddressState.unchecked, "node 5 has not passed"), (.unreachable, "node 5 cannot be reached")] {
            conditions.addresses[NodeID(5)] = state
            #expect(rules(mode).pause?.contains(reason) == true && rules(mode).scope == .racks)
            #expect(rules(mode).voters.count == 3 && plan(mode).isEmpty)
            #expect((rules(mode).reportedPause != nil) == (isRequested || state == .unreachable))
        }
        conditions.cordoned = [NodeID(5)]
        #expect(rules(mode).scope == .balance && rules(mode).voters.count == 3)
        conditions.cordoned = []
        conditions.addresses[NodeID(5)] = .reached
        #expect(rules(mode).voters.count == 5 && plan(mode).moves.contains { $0.adding.contains(NodeID(5)) })
    }

    @Test mutating func balancingAwaitsNoAddressCheckThatTheVotersDoNotPass() {
        form("abcd")
        conditions.addresses = [NodeID(1): .reached, NodeID(2): .unreachable, NodeID(3): .unreachable]
        #expect(rules(.balance).scope == .balance)
        conditions.addresses = [NodeID(1): .reached]
        #expect(rules(.balance).scope == .racks)
        conditions.outages[NodeID(1)] = .dead
        #expect(rules(.balance).scope == .balance)
    }

    @Test mutating func balancingAwaitsTheFirstResultsOfTheAddressCheck() {
        conditions.isCheckingAddress = true
        form("abcde")
        #expect(rules(.balance).scope == .racks && rules(.balance).voters.count == 3)
        conditions.addresses[NodeID(1)] = .unreachable
        #expect(rules(.balance).scope == .balance)
    }

    @Test mutating func aSingleNodeAwaitsNoAddressCheck() {
        conditions.isCheckingAddress = true
        form("a")
        apply(image.featureLevelRaise(toAtLeast: FeatureLevel.known.lowerBound, at: nil, isFirstStart: true))
        #expect(rules(.balance).scope == .balance)
    }

    @Test mutating func movesWithoutAMajorityLeaveTheWindow() {
        form("abca", partitions: 100)
        var queue = MoveQueue(MovePlan(rules(.balance), sizes: nil))
        let first = queue.take(in: image, conditions)
        apply(MoveQueue.begin(first, in: image).commands)
        let next = queue.take(in: image, NodeConditions(down: [NodeID(2), NodeID(3)]))
        #expect(first.count == 20 && next.count == 20)
    }

    @Test mutating func nothingIsHealedOrBalancedDuringAnUpgrade() {
        form("abcabc")
        let newer = FeatureLevel.first...FeatureLevel(FeatureLevel.known.upperBound.rawValue + 1)
        image.replay(.registerNode(NodeRecord(id: NodeID(1), directory: 1, rack: "a", endpoints: [], features: newer)))
        conditions.outages[NodeID(3)] = .dead
        #expect(plan(.balance).isEmpty && rules(.balance).pause?.contains("release") == true)
    }

    @Test mutating func balancingWaitsForEveryNodeItsRackAndItsDisk() {
        form("abca")
        #expect(!plan(.balance).isEmpty && plan().isEmpty)
        conditions.disks[NodeID(4)] = nil
        #expect(rules(.balance).pause == "node 4 has not reported its disk yet" && plan(.balance).isEmpty)
        image.replay(.setBrokerConfigs(node: NodeID(2), [ConfigUpdate(name: NodeState.setting, value: "drained")]))
        #expect(rules(.balance).pause == "node 2 is drained")
        conditions.outages[NodeID(1)] = .down
        #expect(rules(.balance).pause == "node 1 is down")
    }

    @Test mutating func anOperatorsChoiceIsRememberedUntilARunIncludesIt() throws {
        form("abca")
        move(0, to: [1, 4, 2])
        move(1, to: [1, 4, 2], isManual: false)
        move(2, to: try #require(image.partition("t", 2)).replicas.reversed().map(\.rawValue))
        apply([.endMoves(image.moves.keys.sorted())])
        #expect(image.topics["t"]?.partitions.prefix(3).map { image.placement.manual[$0.group] } == [.replicas, nil, .leader])
        #expect(plan(.balance).moves.filter { $0.partition <= 2 && $0.reason == .rackMajority("a") }.map(\.partition) == [1])
        apply(BalanceRun.start(in: image, includesManual: true).commands)
        #expect(image.placement.manual.isEmpty && plan(.off).moves.contains { $0.partition == 0 })
    }

    @Test mutating func aMoveIsSkippedIfAnOperatorHasPlacedThePartitionSince() {
        form("abca", partitions: 2)
        let moves = plan(.balance).moves.filter { !$0.adding.isEmpty }
        #expect(MoveQueue.begin(moves, in: image).commands.count == 1)
        apply([.placement(.markManual(moves.map(\.group), .leader))])
        #expect(MoveQueue.begin(moves, in: image).commands.isEmpty)
    }

    @Test mutating func theWindowHoldsTwentyLargeMovesAndRefillsAsEachEnds() throws {
        form("abca", partitions: 100)
        let groups = try #require(image.topics["t"]).partitions.map(\.group)
        var queue = MoveQueue(MovePlan(rules(.balance), sizes: Dictionary(uniqueKeysWithValues: groups.map { ($0, 1 << 30) })))
        let first = queue.take(in: image, conditions)
        apply(MoveQueue.begin(first, in: image).commands)
        // The copies go on without another replica of their partitions.
        let none = queue.take(in: image, NodeConditions(down: [NodeID(3)]))
        apply([.endMoves([first[0].group])])
        let next = queue.take(in: image, conditions)
        #expect(first.count == 20 && none.isEmpty && next.count == 1)
        var empty = MoveQueue(plan(.balance))
        _ = empty.take(in: image, conditions)
        #expect(!empty.hasWaitingMoves)
    }

    @Test(arguments: [true, false]) mutating func onlyTheControllersMovesAreCancelledWhenTheirTargetFails(isFull: Bool) throws {
        form("abca")
        let former = try #require(image.partition("t", 1)).replicas
        move(0, to: [4, 2, 3])
        move(1, to: [4, 2, 3], isManual: false)
        #expect(plan(.off).moves.isEmpty)
        if isFull {
            conditions.disks[NodeID(4)] = DiskSpace(volumeBytes: 100, storedBytes: 96, roomBytes: 4)
        } else {
            conditions.outages[NodeID(4)] = .absent
        }
        #expect(rules(.off).mayNeedMoves)
        apply(MoveQueue.begin(plan(.off).moves, in: image).commands)
        #expect(image.partition("t", 0)?.replicas.first == NodeID(4) && image.partition("t", 1)?.replicas == former)
    }

    @Test mutating func cancellingARunSendsItsMovesBack() {
        form("abca")
        let before = image.topics["t"]?.partitions.map { Set($0.replicas) }
        #expect(BalanceRun.cancel(in: image, conditions).value == nil)
        apply(BalanceRun.start(in: image, includesManual: false).commands)
        apply(MoveQueue.begin(plan(.off).moves, in: image).commands)
        let cancellation = BalanceRun.cancel(in: image, conditions)
        apply(cancellation.commands)
        #expect(cancellation.value == 3 && !image.placement.isBalanceRequested)
        #expect(image.topics["t"]?.partitions.map { Set($0.replicas) } == before)
    }

    @Test mutating func aCordonedNodeGetsNoNewReplicas() throws {
        form("abca")
        image.replay(.setBrokerConfigs(node: NodeID(4), [ConfigUpdate(name: "cordoned.log.dirs", value: "*")]))
        let created = create(TopicCreation(name: "u", id: KafkaUUID(high: 2, low: 2), partitions: 8, replicationFactor: 3))
        #expect(try created.get().partitions.allSatisfy { !$0.replicas.contains(NodeID(4)) })
        #expect(plan(.balance).moves.isEmpty)
        let refusal = image.movePartitions([PartitionMove(topic: "t", partition: 0, replicas: [NodeID(4)])]).value[0]
        #expect(refusal?.message?.contains("cordoned") == true)
    }
}
