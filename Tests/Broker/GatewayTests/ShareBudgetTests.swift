import KafkaProtocol
import Testing

@testable import Gateway
@testable import ShareGroups

@Suite struct ShareBudgetTests {
    @Test func groupsThatUseTheirSharesLeaveRoomForOthers() {
        let budget = ShareBudget(bytesMax: 256 << 20)
        let charge = { (group: String) in ShareBudget.Charge(for: Name(group), to: budget) }
        let (first, second, bystander) = (charge("first"), charge("second"), charge("bystander"))
        for group in [first, second] {
            while group.allowsGrowth { group.set(group.bytes + (1 << 20)) }
        }
        bystander.set(8 << 20)
        #expect(bystander.allowsGrowth)
        #expect(!budget.isTight && !first.allowsGrowth)
        let otherPartition = charge("first")
        #expect(!otherPartition.allowsGrowth)
        first.end()
        #expect(otherPartition.allowsGrowth)
    }
}
