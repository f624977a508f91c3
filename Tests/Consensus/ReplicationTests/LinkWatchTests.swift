import Environment
import Replication
import Testing

/// How node 1 tells a broken link from a lost node.
@Suite struct LinkWatchTests {
    private typealias Link = BrokenLinks.Link

    private var watch = LinkWatch(own: NodeID(1))

    /// Runs heartbeats in a cluster in which these pairs do not hear each other.
    private mutating func run(beats: Int, nodes: Int32 = 3, cut: [Set<Int32>]) -> BrokenLinks {
        func view(of node: Int32) -> LinkWatch.View {
            let others = (1...nodes).filter { $0 != node }
            return LinkWatch.View(
                heard: others.filter { !cut.contains([node, $0]) }.map { NodeID($0) },
                unheard: others.filter { cut.contains([node, $0]) }.map { NodeID($0) })
        }
        var broken = BrokenLinks()
        for _ in 0..<beats {
            for peer in view(of: 1).heard { watch.receive(view(of: peer.rawValue), from: peer) }
            broken = watch.look(view(of: 1))
        }
        return broken
    }

    @Test mutating func aHealthyClusterSendsNoViews() {
        _ = run(beats: 3, cut: [[1, 2]])
        #expect(watch.sendsView)
        let broken = run(beats: 5, cut: [])
        #expect(broken == BrokenLinks() && !watch.sendsView)
    }

    @Test(arguments: [[1, 2], [2, 3]] as [[Int32]]) mutating func bothEndsOfALinkAreUnfitAfterASecond(ends: [Int32]) {
        let early = run(beats: 10, cut: [Set(ends)])
        let broken = run(beats: 1, cut: [Set(ends)])
        #expect(early == BrokenLinks())
        #expect(broken.betweenServingNodes == [Link(NodeID(ends[0]), NodeID(ends[1]))] && broken.unfit == Set(ends.map { NodeID($0) }))
    }

    @Test mutating func aNodeThatNobodyHearsHasNoBrokenLink() {
        _ = run(beats: 4, cut: [[1, 2]])
        let broken = run(beats: 50, cut: [[1, 2], [2, 3]])
        #expect(broken == BrokenLinks())
    }

    @Test mutating func aViewThatIsNotRepeatedExpires() {
        _ = run(beats: 1, cut: [[1, 2]])
        let views = (0..<20).map { _ in watch.look(LinkWatch.View(heard: [NodeID(3)], unheard: [NodeID(2)])) }
        #expect(views.allSatisfy { $0 == BrokenLinks() })
    }

    @Test mutating func theLinksOfAReturningNodeGetTimeToRecover() {
        _ = run(beats: 30, cut: [[1, 2], [2, 3]])
        let early = run(beats: 30, cut: [[1, 2]])
        let late = run(beats: 10, cut: [[1, 2]])
        #expect(early.all == [Link(NodeID(1), NodeID(2))] && early.unfit.isEmpty)
        #expect(late.unfit == [NodeID(1), NodeID(2)])
    }

    @Test mutating func aNodeWithoutAMajorityIsUnfitAlone() {
        let broken = run(beats: 11, nodes: 5, cut: [[5, 1], [5, 2], [5, 4]])
        #expect(broken.all.count == 3 && broken.betweenServingNodes.isEmpty && broken.unfit == [NodeID(5)])
    }
}
