package import ArgumentParser

/// The options and the help of `martlet simulate`, and of `martlet-simulator`, the program that it runs.
package struct SimulateOptions: ParsableArguments {
    package static let abstract = "Simulate clusters, each from a seed, and check their correctness."

    package static let discussion = """
        Runs the same node code as `martlet serve` on simulated clocks, disks and networks, with faults chosen by the seed. Exit \
        codes: 0 all is well, 1 data was lost or a response was wrong, 2 something did not recover, 3 a node stopped \
        unexpectedly, 4 no seed caught the bug of --mutant. The last line of a failure is the command that reproduces it.

        EXAMPLES
          martlet simulate --seeds 1..100
          martlet simulate --seeds 42 --trace
          martlet simulate --seeds 1..5000 --keep-going
          martlet simulate --mirror --seeds 1..100
        """

    @Option(help: "Seeds: A..B, or one.")
    package var seeds = "1..100"

    @Option(help: "Continue with further seeds for this many minutes.")
    package var minutes: Double?

    @Option(help: "Nodes per cluster. Default: chosen by the seed.")
    package var nodes: Int?

    @Option(help: "A known bug to switch on, to check that the simulation catches it.")
    package var mutant: String?

    @Flag(help: "Continue after a failing seed, and list all failures at the end. The exit code is that of the first.")
    package var keepGoing = false

    @Flag(help: "Send the clients through a single-address listener, to random nodes. Default: in one seed in thirteen.")
    package var singleAddress = false

    @Flag(help: "Simulate two clusters with a mirror: cut-overs, going back, reversals, failovers and failing sources.")
    package var mirror = false

    @Flag(help: "Simulate a cluster with racks and unequal disks that grows, balances itself, heals and loses a rack.")
    package var growth = false

    @Flag(help: "Print everything that happens.")
    package var trace = false

    @Flag(help: "Print a line for each seed, with the hash of its trace.")
    package var hashes = false

    @Flag(help: "Switch on each known bug in turn, and report which seed catches it.")
    package var mutants = false

    @Flag(help: .hidden)
    package var hunting = false

    @Flag(help: .hidden)
    package var inProcess = false

    /// An earlier seed has failed in another process, so this one prints no verdict.
    @Flag(help: .hidden)
    package var afterFailure = false

    package init() {}

    package func validate() throws {
        guard !mirror || !growth else { throw ValidationError("give only one of --mirror and --growth") }
        guard mirror || growth, mutant != nil || mutants || singleAddress else { return }
        throw ValidationError("\(mirror ? "--mirror" : "--growth") cannot be combined with --mutant, --mutants or --single-address")
    }
}
