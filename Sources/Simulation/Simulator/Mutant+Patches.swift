package import Environment

extension Mutant {
    /// Whether the bug exists only as a patch, in the build of `scripts/mutants`.
    package var needsPatch: Bool { !Self.switches.contains(self) }

    /// The simulator's own reader puts this bug back, so that every build can show a failure.
    private static let switches: Set<Mutant> = [.undecidedRead]
}
