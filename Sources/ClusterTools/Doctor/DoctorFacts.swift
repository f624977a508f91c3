import Environment
import KafkaClient

/// What was found out about a cluster from here, without any judgement.
package struct DoctorFacts: Sendable {
    struct BootstrapServer: Sendable {
        var address: BrokerAddress
        var visit: Visit
    }

    var now: WallTime
    /// The addresses that were given, in order.
    var bootstrapServers: [BootstrapServer]
    /// As the first of them that answered told it.
    var view: ClusterView?
    /// What became of the question for the cluster, if it was not told.
    var viewFailure: String?
    /// By node, at the address that the cluster tells clients.
    var nodes: [Int32: Visit] = [:]
    /// Why no coordinator of consumer groups was found; nil: there is one.
    var coordinatorFailure: String?
    /// Set if the cluster waits for `martlet cluster recover`.
    package var lostMajority: RecoveryProbe?
    /// Transactions without an outcome.
    var openTransactions: [TransactionDescription] = []
    /// See ``ClusterSurvey/legacyStates``.
    var legacyStates: [Int32: String] = [:]

    /// The part from which the health verdict is formed.
    func survey(of view: ClusterView) -> ClusterSurvey {
        var survey = ClusterSurvey(view: view, now: now, bootstrapAccounts: bootstrapServers.compactMap(\.visit.answer?.account))
        survey.legacyStates = legacyStates
        for broker in view.brokers {
            guard let visit = nodes[broker.id] else { continue }
            if let answer = visit.answer {
                survey.responses[broker.id] = answer.isOther ? .otherNode : .account(answer.account)
            } else if let trouble = Diagnosis.trouble(visit, at: broker.address, now) {
                survey.responses[broker.id] = .failed(trouble.what)
            }
        }
        return survey
    }
}
