import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Testing

@testable import GroupCoordinator

/// Every request in every state of a group is answered as Kafka 4.2.1 answers it.
@Suite struct StatesTests {
    enum State: CaseIterable {
        case unknown, emptied, preparing, completing, stable
    }

    /// A group in a state: members a (leader) and b of generation 2, or what is left of a group that had generation 1.
    struct Scene {
        let coordinator = TestCoordinator()
        let a: TestMember
        let b: TestMember
        /// The one that asks.
        let probe: TestMember

        init(_ state: State) {
            (a, b, probe) = (
                TestMember(coordinator, client: "a", connection: 1), TestMember(coordinator, client: "b", connection: 2),
                TestMember(coordinator, client: "p", connection: 3)
            )
            (a.id, b.id, a.generation, b.generation) = ("nobody-1", "nobody-2", 1, 1)
            switch state {
            case .unknown: break
            case .emptied:
                a.id = ""
                coordinator.stable([a])
                a.leave()
                b.id = a.id
            case .preparing, .completing, .stable:
                (a.id, b.id) = ("", "")
                coordinator.stable([a])
                let join = b.join()
                a.enter(a.join())
                b.enter(join)
                if state == .completing { break }
                coordinator.assign([a, b])
                if state == .stable { break }
                b.protocols = [("range", [7])]
                b.join()
                b.protocols = [("range", [0, 0])]
            }
        }

        /// The probe speaks as this member.
        func speak(as member: TestMember) -> TestMember {
            (probe.id, probe.generation) = (member.id, member.generation)
            return probe
        }

        func joined(_ version: Int16, as member: TestMember? = nil, _ change: (TestMember) -> Void = { _ in }) -> String {
            if let member { probe.id = member.id }
            probe.version = version
            change(probe)
            let join = probe.sendJoin()
            // A group that was empty waits a moment for others.
            coordinator.advance(.milliseconds(150))
            return text(join.value?.errorCode)
        }

        func text(_ code: ErrorCode?) -> String { "\(code.map { "\($0.rawValue)" } ?? "waits") \(coordinator.state("g"))" }
    }

    static let none = "Dead", empty = "Empty", prep = "PreparingRebalance", compl = "CompletingRebalance", stable = "Stable"

    /// What the request comes to in unknown, emptied, preparing, completing, stable.
    private func expect(
        _ expected: [String], _ request: (Scene) -> String, _ comment: Comment, sourceLocation: SourceLocation = #_sourceLocation
    ) {
        for (state, expected) in zip(State.allCases, expected) {
            #expect(request(Scene(state)) == expected, "\(comment) in \(state)", sourceLocation: sourceLocation)
        }
    }

    /// The same code everywhere but in groups without members, where no member is known; the state stays.
    private func codes(_ codes: [Int]) -> [String] {
        zip(codes, [Self.none, Self.empty, Self.prep, Self.compl, Self.stable]).map { "\($0) \($1)" }
    }

    @Test func aNewMemberJoins() {
        for version in Int16(0)...3 {
            expect(
                ["0 \(Self.compl)", "0 \(Self.compl)", "waits \(Self.prep)", "waits \(Self.prep)", "waits \(Self.prep)"],
                { $0.joined(version) }, "v\(version)")
        }
        for version in Int16(4)...9 {
            expect(
                ["79 Empty", "79 Empty", "79 \(Self.prep)", "79 \(Self.compl)", "79 \(Self.stable)"], { $0.joined(version) }, "v\(version)")
        }
    }

    @Test func aNewStaticMemberJoins() {
        expect(
            ["0 \(Self.compl)", "0 \(Self.compl)", "waits \(Self.prep)", "waits \(Self.prep)", "waits \(Self.prep)"],
            { $0.joined(5) { $0.instance = "i" } }, "static")
    }

    @Test func anUnknownMemberIDIsRefused() {
        expect(codes([25, 25, 25, 25, 25]), { $0.joined(7) { $0.id = "who-1" } }, "join")
    }

    @Test func aLeaderJoinsAgain() {
        for version: Int16 in [3, 5, 9] {
            expect(
                ["25 Dead", "25 Empty", "0 \(Self.compl)", "0 \(Self.compl)", "waits \(Self.prep)"], { $0.joined(version, as: $0.a) },
                "v\(version)")
        }
    }

    @Test func aFollowerJoinsAgain() {
        expect(
            ["25 Dead", "25 Empty", "waits \(Self.prep)", "0 \(Self.compl)", "0 \(Self.stable)"], { $0.joined(5, as: $0.b) },
            "same metadata")
        expect(
            ["25 Dead", "25 Empty", "waits \(Self.prep)", "waits \(Self.prep)", "waits \(Self.prep)"],
            { $0.joined(5, as: $0.b) { $0.protocols = [("range", [9])] } }, "other metadata")
    }

    @Test func aLeaderWithOtherMetadataJoinsAgain() {
        expect(
            ["25 Dead", "25 Empty", "0 \(Self.compl)", "waits \(Self.prep)", "waits \(Self.prep)"],
            { $0.joined(5, as: $0.a) { $0.protocols = [("range", [9])] } }, "other metadata")
    }

    @Test func protocolsMustFit() {
        let first = ["0 \(Self.compl)", "0 \(Self.compl)"]
        let refused = ["23 \(Self.prep)", "23 \(Self.compl)", "23 \(Self.stable)"]
        expect(first + refused, { $0.joined(3) { $0.type = "other" } }, "another type")
        expect(["79 Empty", "79 Empty"] + refused, { $0.joined(5) { $0.type = "other" } }, "another type, v5")
        expect(["25 Dead", "25 Empty"] + refused, { $0.joined(5, as: $0.b) { $0.type = "other" } }, "a member's other type")
        expect(first + refused, { $0.joined(3) { $0.protocols = [("other", [])] } }, "none in common")
        expect(
            ["25 Dead", "25 Empty"] + refused, { $0.joined(5, as: $0.b) { $0.protocols = [("other", [])] } }, "a member's, none in common")
        // Kafka leaves an empty group behind where there was none.
        expect(["23 Dead", "23 Empty"] + refused, { $0.joined(3) { $0.protocols = [] } }, "no protocols")
        expect(["23 Dead", "23 Empty"] + refused, { $0.joined(3) { $0.type = "" } }, "no type")
    }

    @Test func syncs() {
        func sync(_ scene: Scene, as member: TestMember, assigns: Bool, _ change: (TestMember) -> Void = { _ in }) -> String {
            let probe = scene.speak(as: member)
            change(probe)
            return scene.text(probe.sync(assigns ? [scene.a.id: [1]] : [:]).value?.errorCode)
        }
        let none = ["25 Dead", "25 Empty"]
        let leads = none + ["27 \(Self.prep)", "0 \(Self.stable)", "0 \(Self.stable)"]
        expect(leads, { sync($0, as: $0.a, assigns: true) }, "leader")
        expect(leads, { sync($0, as: $0.a, assigns: false) }, "leader without assignments")
        expect(none + ["27 \(Self.prep)", "waits \(Self.compl)", "0 \(Self.stable)"], { sync($0, as: $0.b, assigns: true) }, "follower")
        expect(codes([25, 25, 25, 25, 25]), { sync($0, as: $0.a, assigns: false) { $0.id = "who-1" } }, "unknown member")
        expect(codes([25, 25, 25, 25, 25]), { sync($0, as: $0.a, assigns: false) { $0.id = "" } }, "empty member")
        expect(codes([25, 25, 22, 22, 22]), { sync($0, as: $0.a, assigns: false) { $0.generation -= 1 } }, "old generation")
        expect(codes([25, 25, 22, 22, 22]), { sync($0, as: $0.a, assigns: false) { $0.generation += 1 } }, "next generation")
    }

    @Test func syncsThatNameTheProtocol() {
        func sync(_ scene: Scene, type: String = "consumer", name: String?) -> String {
            let probe = scene.speak(as: scene.a)
            probe.type = type
            return scene.text(probe.sync(version: 5, protocolName: name).value?.errorCode)
        }
        expect(["25 Dead", "25 Empty", "27 \(Self.prep)", "0 \(Self.stable)", "0 \(Self.stable)"], { sync($0, name: "range") }, "right")
        expect(codes([25, 25, 23, 23, 23]), { sync($0, name: "other") }, "another name")
        expect(codes([25, 25, 23, 23, 23]), { sync($0, type: "other", name: "range") }, "another type")
        expect(codes([23, 23, 23, 23, 23]), { sync($0, name: nil) }, "none")
    }

    @Test func heartbeats() {
        func beat(_ scene: Scene, as member: TestMember, _ change: (TestMember) -> Void = { _ in }) -> String {
            let probe = scene.speak(as: member)
            change(probe)
            return scene.text(probe.beat())
        }
        expect(codes([25, 25, 27, 0, 0]), { beat($0, as: $0.a) }, "leader")
        expect(codes([25, 25, 27, 0, 0]), { beat($0, as: $0.b) }, "follower")
        expect(codes([25, 25, 25, 25, 25]), { beat($0, as: $0.a) { $0.id = "who-1" } }, "unknown member")
        expect(codes([25, 25, 25, 25, 25]), { beat($0, as: $0.a) { $0.id = "" } }, "empty member")
        for step: Int32 in [-1, 1] { expect(codes([25, 25, 22, 22, 22]), { beat($0, as: $0.a) { $0.generation += step } }, "generation") }
        expect(codes([25, 25, 22, 22, 22]), { beat($0, as: $0.a) { $0.generation = -1 } }, "generation -1")
        expect(codes([25, 25, 25, 25, 25]), { beat($0, as: $0.a) { $0.instance = "i" } }, "unknown instance")
    }

    @Test func leaves() {
        let left = ["25 Dead", "25 Empty", "0 \(Self.prep)", "0 \(Self.prep)", "0 \(Self.prep)"]
        for version in Int16(0)...5 { expect(left, { $0.text($0.speak(as: $0.b).leave(version: version)) }, "follower, v\(version)") }
        expect(
            ["25 Dead", "25 Empty", "0 \(Self.compl)", "0 \(Self.prep)", "0 \(Self.prep)"],
            { $0.text($0.speak(as: $0.a).leave(version: 1)) }, "leader")
        expect(
            codes([25, 25, 25, 25, 25]),
            { scene in
                scene.probe.id = "who-1"
                return scene.text(scene.probe.leave(version: 1))
            }, "unknown member")
        expect(
            codes([25, 25, 25, 25, 25]),
            { scene in
                scene.probe.instance = "i"
                return scene.text(scene.probe.leave(version: 4))
            }, "unknown static member")
    }

    @Test func commits() {
        func commit(_ scene: Scene, _ version: Int16, as member: TestMember, _ change: (TestMember) -> Void = { _ in }) -> String {
            let probe = scene.speak(as: member)
            change(probe)
            return scene.text(probe.commitRefusal(version: version) ?? ErrorCode.none)
        }
        for version: Int16 in [2, 5, 7, 8] {
            expect(codes([22, 25, 0, 27, 0]), { commit($0, version, as: $0.a) }, "leader, v\(version)")
            expect(codes([22, 25, 0, 27, 0]), { commit($0, version, as: $0.b) }, "follower, v\(version)")
        }
        for version: Int16 in [7, 9, 10] {
            let unknown = version >= 9 ? 69 : 22
            expect(codes([unknown, 25, 0, 27, 0]), { commit($0, version, as: $0.a) }, "leader, v\(version)")
            expect(codes([unknown, 25, 25, 25, 25]), { commit($0, version, as: $0.a) { $0.id = "who-1" } }, "unknown member")
            expect(codes([unknown, 25, 25, 25, 25]), { commit($0, version, as: $0.a) { $0.id = "" } }, "empty member")
            expect(codes([unknown, 25, 25, 25, 25]), { commit($0, version, as: $0.a) { $0.instance = "i" } }, "unknown instance")
            expect(codes([unknown, 25, 22, 22, 22]), { commit($0, version, as: $0.a) { $0.generation = 0 } }, "old generation")
            expect(codes([unknown, 25, 22, 22, 22]), { commit($0, version, as: $0.a) { $0.generation += 1 } }, "next generation")
            let simple: (TestMember) -> Void = { ($0.id, $0.generation) = ("", -1) }
            expect(codes([0, 0, 25, 25, 25]), { commit($0, version, as: $0.a, simple) }, "a simple consumer")
            expect(codes([0, 0, 22, 22, 22]), { commit($0, version, as: $0.a) { $0.generation = -1 } }, "a member without generation")
        }
    }

    @Test func deletions() {
        func delete(_ scene: Scene) -> String {
            let response = Answer<ErrorCode>()
            scene.coordinator.perform { $0.delete("g", reply: response.reply, &$1) }
            return scene.text(response.value)
        }
        expect(["69 Dead", "0 Dead", "68 \(Self.prep)", "68 \(Self.compl)", "68 \(Self.stable)"], delete, "delete")
    }

    @Test func listings() {
        func list(_ states: [String], _ types: [String]) -> (Scene) -> String {
            { scene in
                let response = Answer<[ListGroupsResponse.ListedGroup]>()
                scene.coordinator.perform { $0.list(states: states, types: types, reply: response.reply, &$1) }
                return response.value?.map { "\($0.groupId) \($0.groupState) \($0.protocolType) \($0.groupType)" }.joined() ?? "open"
            }
        }
        let lines = ["Empty", Self.prep, Self.compl, Self.stable].map { "g \($0) consumer classic" }
        expect([""] + lines, list([], []), "all")
        expect([""] + lines, list([], ["Classic"]), "by type")
        expect(["", "", "", "", ""], list([], ["consumer"]), "of another type")
        expect(["", "", "", "", lines[3]], list(["stable"], []), "stable ones")
        expect(["", "", lines[1], lines[2], ""], list([Self.prep, Self.compl], []), "rebalancing ones")
        expect(["", "", "", "", ""], list(["Nonsense"], []), "of no known state")
    }
}
