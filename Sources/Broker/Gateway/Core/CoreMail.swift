import Environment
import Replication

/// Posts one core's jobs to the other cores, and wakes each of them once for many jobs. Confined to the sending core.
///
/// A job enters the receiver's inbox at once, so the order of jobs does not change. The receiver is woken when the sender's next turn
/// begins, or before the current turn writes its responses.
final class CoreMail {
    private let index: Int
    private let cores: any CoreHost
    private let inboxes: [Inbox<GatewayCore>]
    private var unwoken: [Int] = []
    private var isInTurn = false

    init(of index: Int, cores: any CoreHost, inboxes: [Inbox<GatewayCore>]) {
        self.index = index
        self.cores = cores
        self.inboxes = inboxes
    }

    func post(to core: Int, _ job: @escaping Inbox<GatewayCore>.Job) {
        // On one thread the receiver runs after this core's reads anyway, and a turn here would only wake it.
        if !isInTurn, unwoken.isEmpty, cores.sharesOneThread { return inboxes[core].post(job) }
        inboxes[core].postWithoutWaking(job)
        if unwoken.isEmpty, !isInTurn { cores.wake(core: index) }
        if !unwoken.contains(core) { unwoken.append(core) }
    }

    /// - Parameter isInTurn: whether this is called again before the core sleeps.
    func wakeReceivers(isInTurn: Bool) {
        self.isInTurn = isInTurn
        while let core = unwoken.popLast() { inboxes[core].wakeForJobs() }
    }
}
