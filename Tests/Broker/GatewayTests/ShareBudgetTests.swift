import KafkaProtocol
import Testing

@testable import Gateway

@Suite struct ShareBudgetTests {
    @Test func groupsThatUseTheirSharesLeaveRoomForOthers() {
        let budget = ShareBudget(bytesMax: 256 << 20)
        let (first, second, bystander) = (Name("first"), Name("second"), Name("bystander"))
        for group in [first, second] {
            while budget.allowsGrowth(of: group) { budget.add(1 << 20, for: group) }
        }
        budget.add(8 << 20, for: bystander)
        #expect(budget.allowsGrowth(of: bystander))
        #expect(!budget.isTight && !budget.allowsGrowth(of: first))
        budget.add(-100 << 20, for: first)
        #expect(budget.allowsGrowth(of: first))
    }
}
