import Environment
import KafkaClient

/// What was found out about a cluster from here, without any judgement.
struct DoctorFacts: Sendable {
    struct Door: Sendable {
        var address: BrokerAddress
        var visit: Visit
    }

    var now: WallTime
    /// The addresses that were given, in order.
    var doors: [Door]
    /// As the first of them that answered told it.
    var view: ClusterView?
    /// What became of the question for the cluster, if it was not told.
    var viewFailure: String?
    /// By node, at the address that the cluster tells clients.
    var nodes: [Int32: Visit] = [:]
    /// Why no coordinator of consumer groups was found; nil: there is one.
    var coordinatorFailure: String?
    /// Set if the cluster waits for `martlet cluster recover`.
    var lostMajority: RecoveryProbe?
    /// Transactions without an outcome.
    var openTransactions: [TransactionDescription] = []
}
