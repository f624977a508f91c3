import ClusterMetadata
import Environment

/// The services that no response waits for. A busy core has thousands of turns a second, and calls them in only some of those.
///
/// Their own deadlines are kept. Work that anything else brings waits at most for `window`.
final class BackgroundServices: CoreService {
    /// Enough for the turns of a single request, so that a quiet core needs no further turn.
    private static let turnsPerWindow = 4
    /// A core with this many turns in a window would spend those at the very start of the next, so it gets only one.
    private static let busyTurns = 12

    private let services: CoreServiceList
    private let window: Duration
    private var windowEnd = Instant.origin
    private var turnsLeft = 0
    private var coreTurns = 0
    private var due: Instant?

    init(window: Duration, _ services: [(any CoreService)?]) {
        self.window = window
        self.services = CoreServiceList(services)
    }

    func turn(at now: Instant) -> Instant? {
        if now >= windowEnd {
            turnsLeft = coreTurns >= Self.busyTurns ? 1 : Self.turnsPerWindow
            windowEnd = now.nextMultiple(of: window)
            coreTurns = 0
        }
        coreTurns += 1
        guard turnsLeft > 0 || now >= due ?? .distantFuture else { return Instant.earliest(due, windowEnd) }
        turnsLeft -= 1
        due = services.turn(at: now)
        return due
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) { services.metadataChanged(delta, image) }
}
