import Environment
import Foundation
import Simulator
import TestTraits
import Testing

/// A checker that cannot fail proves nothing. `scripts/mutants` shows that the bugs of the product's code are caught.
@Suite(.slow) struct WholeNodeMutantTests {
    @Test func aReadOfAnOpenTransactionIsCaught() {
        var simulation = Simulation(seed: 1)
        simulation.mutant = .undecidedRead
        let failed = #expect(throws: Simulation.Failed.self) { try simulation.run() }
        #expect(failed?.failure.kind == .safety)
    }

    @Test func eachMutantWithoutASwitchHasAPatch() throws {
        let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../../mutant-patches.txt")
        let patched = try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n").filter { $0.hasPrefix("mutant ") }
        let expected = Mutant.allCases.filter(\.needsPatch).map { "mutant \($0)" }
        #expect(patched.sorted() == expected.sorted())
    }
}
