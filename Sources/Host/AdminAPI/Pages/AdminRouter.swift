import Environment
import Gateway
import NIOCore
import Node
import Platform
import Synchronization

/// Tracks the node's lifecycle stage and handles admin requests. Thread-safe.
final class AdminRouter: HTTPRouter {
    enum Stage: Sendable {
        /// The node is looking for its cluster, or loading its data from disk.
        case starting
        case opened(Node, EventLoopCores)
        /// The node accepts clients.
        case serving(Node, EventLoopCores, InSyncCheck)
        case stopping(Node, EventLoopCores)

        var running: (node: Node, cores: EventLoopCores)? {
            switch self {
            case .starting: nil
            case .opened(let node, let cores), .serving(let node, let cores, _), .stopping(let node, let cores): (node, cores)
            }
        }
    }

    let version: String
    /// The admin server's own event loop.
    let loop: any EventLoop
    let limits: AdminLimits
    let logLevel: LogThreshold
    let settings: [String]
    let recentLog: RecentLog
    let initRequests: InitRequests
    let audit: AuditLog?
    let access: AdminAccess
    let hosts: AdminHosts?
    let reported: MetricRegistry
    let scrapes: NIOLoopBoundBox<Scrapes>
    let console: (any ConsoleBackend)?
    /// The number of open event streams.
    let streams: NIOLoopBoundBox<Int>
    let slots: NIOLoopBoundBox<AdminSlots>
    private let state = Mutex(Stage.starting)

    init(_ configuration: AdminServer.Configuration, loop: any EventLoop) {
        version = configuration.version
        limits = configuration.limits
        logLevel = configuration.logLevel
        settings = configuration.settings
        recentLog = configuration.recentLog
        initRequests = configuration.initRequests
        audit = configuration.audit
        access = configuration.access
        hosts = configuration.hosts
        reported = configuration.reported
        console = configuration.console
        self.loop = loop
        streams = NIOLoopBoundBox.makeBoxSendingValue(0, eventLoop: loop)
        slots = NIOLoopBoundBox.makeBoxSendingValue(AdminSlots(), eventLoop: loop)
        scrapes = NIOLoopBoundBox.makeBoxSendingValue(Scrapes(), eventLoop: loop)
    }

    var stage: Stage { state.withLock { $0 } }

    func runs(_ node: Node, on cores: EventLoopCores) { state.withLock { $0 = .opened(node, cores) } }

    func letsClientsIn(_ check: InSyncCheck) {
        state.withLock { if case .opened(let node, let cores) = $0 { $0 = .serving(node, cores, check) } }
    }

    func stops() { state.withLock { stage in if let (node, cores) = stage.running { stage = .stopping(node, cores) } } }
}
