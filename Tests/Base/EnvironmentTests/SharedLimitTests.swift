import Environment
import Testing

@Suite struct SharedLimitTests {
    private static let limit = 96_000

    private func shares(cores: Int) -> [SharedLimit.Share] {
        let limit = SharedLimit(Self.limit, cores: cores)
        return (0..<cores).map { _ in SharedLimit.Share(of: limit) }
    }

    @Test(arguments: [1, 2, 3, 8])
    func oneBusyCoreGetsMostOfTheLimit(cores: Int) {
        var shares = shares(cores: cores)
        #expect(shares[0].allowance == (cores == 1 ? Self.limit : Self.limit / 4 * 3))
        shares[0].used = shares[0].allowance
        #expect(!shares[0].isExceeded)
        shares[0].used += 1
        #expect(shares[0].isExceeded && shares[0].mustYield)
    }

    @Test(arguments: [2, 3, 8])
    func aBorrowerYieldsUntilEachBusyCoreHasAnEqualShare(cores: Int) {
        var shares = shares(cores: cores)
        for _ in 0..<4 * cores {
            for core in shares.indices { shares[core].used = shares[core].allowance }
        }
        #expect(shares.allSatisfy { $0.used == Self.limit / cores && !$0.mustYield })
    }

    @Test func aCoreKeepsItsReserveWhenAnotherExceedsTheLimit() {
        var shares = shares(cores: 8)
        shares[0].used = 2 * Self.limit
        shares[1].used = Self.limit / 32
        #expect(shares[1].allowance == Self.limit / 32 && !shares[1].isExceeded)
        shares[0].used = 0
        #expect(shares[1].allowance == Self.limit / 4 * 3)
    }

    @Test(arguments: 1...8)
    func coresThatNeverYieldStayWithinTheLimitTogether(cores: Int) {
        var random = SeededRandom(seed: UInt64(cores))
        var shares = shares(cores: cores)
        for _ in 0..<2000 {
            let core = Int.random(in: 0..<cores, using: &random)
            let wanted = Int.random(in: 0...Self.limit, using: &random)
            shares[core].used = min(wanted, max(shares[core].used, shares[core].allowance))
            #expect(shares.reduce(0) { $0 + $1.used } <= Self.limit)
        }
    }
}
