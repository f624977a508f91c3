import Testing

@testable import Gateway

@Suite struct ShareBudgetTests {
    @Test func backlogsOfFewKeysLeaveRoomForOtherGroups() {
        let budget = ShareBudget(bytesMax: 256 << 20)
        let (partitions, bytesPerKey) = (24, 60)
        var count = 4000
        budget.add(partitions * count * bytesPerKey)
        // At worst, all partitions double their tables at once.
        while budget.allowsKeys(after: count, isIdle: false) {
            budget.add(partitions * count * bytesPerKey)
            count *= 2
        }
        #expect(!budget.isTight)
        #expect(budget.allowsKeys(after: count, isIdle: true))
        #expect(budget.allowsKeys(after: 10000, isIdle: false))
    }
}
