import Environment
import Testing

@testable import Node

@Suite struct ReturnDelayTests {
    @Test func theDelayBeginsWhenANodeConnectsOrGivesUpALeadership() {
        func time(_ seconds: Int) -> Instant { Instant.origin + .seconds(seconds) }
        let node = NodeID(2)
        var delay = ReturnDelay(.seconds(10))
        for second in [0, 5] { delay.note(living: [node], at: time(second)) }
        #expect(delay.holdsBack(node, at: time(9)) && !delay.holdsBack(node, at: time(10)))
        delay.restart(for: node, at: time(20))
        #expect(delay.holdsBack(node, at: time(29)))
        delay.note(living: [], at: time(29))
        delay.note(living: [node], at: time(40))
        #expect(delay.holdsBack(node, at: time(49)) && !delay.holdsBack(node, at: time(50)))
        #expect(!ReturnDelay(.zero).holdsBack(node, at: time(0)))
    }
}
