import Environment

/// A visit to all Raft groups of a core, one slice per turn, with pauses in which the core serves its clients.
struct SlicedPass {
    static let pause: Duration = .milliseconds(1)

    private let sliceSize: Int
    private let clock: any Environment.Clock
    private var waiting: ArraySlice<RaftGroupID>
    /// When the next slice is due. Nil after the last one.
    private(set) var next: Instant?

    init(_ context: CoreContext, at now: Instant) {
        sliceSize = max(1, context.limits.raft.groupsPerTurn)
        clock = context.environment.clock
        waiting = context.replication.groups[...]
        next = now
    }

    /// Visits the next slice if it is due. Some of its groups may have been removed since the pass began.
    /// - Returns: whether the pass has ended.
    mutating func step(at now: Instant, _ visit: (ArraySlice<RaftGroupID>) -> Void) -> Bool {
        guard let due = next, due <= now else { return next == nil }
        let slice = waiting.prefix(sliceSize)
        waiting = waiting.dropFirst(slice.count)
        visit(slice)
        next = waiting.isEmpty ? nil : clock.now + Self.pause
        return next == nil
    }
}
