import Testing

@testable import Simulator

@Suite struct RegisterHistoryTests {
    @Test func oneAfterTheOtherIsLinearizable() {
        var history = RegisterHistory()
        history.read(-1, invoked: 0, answered: 1)
        history.wrote(1, invoked: 2, answered: 3)
        history.read(1, invoked: 4, answered: 5)
        history.wrote(2, invoked: 6, answered: 7)
        history.read(2, invoked: 8, answered: 9)
        #expect(history.contradiction == nil)
    }

    @Test func aReadOfWhatWasReplacedIsFound() {
        var history = RegisterHistory()
        history.wrote(1, invoked: 0, answered: 1)
        history.wrote(2, invoked: 2, answered: 3)
        history.read(1, invoked: 4, answered: 5)
        #expect(history.contradiction != nil)
    }

    @Test func aLostWriteIsFound() {
        var history = RegisterHistory()
        history.wrote(1, invoked: 0, answered: 1)
        history.read(-1, invoked: 2, answered: 3)
        #expect(history.contradiction != nil)
    }

    @Test func concurrentWritesMayTakeEffectInEitherOrder() {
        for last in [Int64(1), 2] {
            var history = RegisterHistory()
            history.wrote(1, invoked: 0, answered: 10)
            history.wrote(2, invoked: 0, answered: 10)
            history.read(last, invoked: 11, answered: 12)
            #expect(history.contradiction == nil)
        }
    }

    @Test func readsMayNotGoBackAndForth() {
        var history = RegisterHistory()
        history.wrote(1, invoked: 0, answered: 10)
        history.wrote(2, invoked: 0, answered: 10)
        history.read(1, invoked: 11, answered: 12)
        history.read(2, invoked: 13, answered: 14)
        #expect(history.contradiction != nil)
    }

    @Test func aWriteOfUnknownOutcomeMayTakeEffectLateOrNever() {
        var history = RegisterHistory()
        history.wrote(1, invoked: 0, answered: nil)
        history.wrote(2, invoked: 2, answered: 3)
        history.read(2, invoked: 4, answered: 5)
        #expect(history.contradiction == nil)
        history.read(1, invoked: 6, answered: 7)
        #expect(history.contradiction == nil)
        history.read(2, invoked: 8, answered: 9)
        #expect(history.contradiction != nil)
    }

    @Test func aValueNobodyWroteIsFound() {
        var history = RegisterHistory()
        history.read(7, invoked: 0, answered: 1)
        #expect(history.contradiction != nil)
    }

    /// Against the definition itself: all orders of small random histories are tried.
    @Test(arguments: 0..<200) func agreesWithTryingAllOrders(seed: Int) {
        var state = UInt64(seed) &* 0x9E37_79B9_7F4A_7C15 | 1
        func draw(_ bound: Int) -> Int {
            state ^= state << 13
            state ^= state >> 7
            state ^= state << 17
            return Int(state % UInt64(bound))
        }
        struct Operation { var value: Int64, isWrite: Bool, invoked: Int64, answered: Int64 }
        var operations: [Operation] = []
        let writes = 1 + draw(3)
        for number in 0..<(writes + 1 + draw(3)) {
            let invoked = Int64(draw(12)) * 2
            let value = number < writes ? Int64(number) : Int64(draw(writes + 1)) - 1
            operations.append(
                Operation(value: value, isWrite: number < writes, invoked: invoked, answered: invoked + 1 + Int64(draw(8)) * 2))
        }
        func canOrder(_ left: [Operation], _ current: Int64) -> Bool {
            if left.isEmpty { return true }
            return left.indices.contains { index in
                let next = left[index]
                guard !left.contains(where: { $0.answered < next.invoked }), next.isWrite || next.value == current else { return false }
                var rest = left
                rest.remove(at: index)
                return canOrder(rest, next.value)
            }
        }
        var history = RegisterHistory()
        for operation in operations where operation.isWrite {
            history.wrote(operation.value, invoked: operation.invoked, answered: operation.answered)
        }
        for operation in operations where !operation.isWrite {
            history.read(operation.value, invoked: operation.invoked, answered: operation.answered)
        }
        #expect((history.contradiction == nil) == canOrder(operations, RegisterHistory.initial), "\(operations)")
    }
}
