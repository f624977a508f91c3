import Environment
import KafkaClient

/// The raw results of an ``Examination``. ``Diagnosis`` interprets them.
package struct DoctorFacts: Sendable {
    struct BootstrapServer: Sendable {
        var address: BrokerAddress
        var visit: Visit
    }

    var now: WallTime
    /// The addresses that were given, in order.
    var bootstrapServers: [BootstrapServer]
    /// The cluster's metadata, from the first bootstrap server that responded.
    var view: ClusterView?
    /// Why the metadata request failed, if it did.
    var viewFailure: String?
    /// The visit to each node's advertised address, by node id.
    var nodes: [Int32: Visit] = [:]
    /// On a single-address listener: the visits to its advertised address, which may each reach another node.
    var singleAddressVisits: [Visit] = []
    /// Why no group coordinator was found; nil if one was.
    var coordinatorFailure: String?
    /// Set if the cluster waits for `martlet cluster recover`.
    package var lostMajority: RecoveryProbe?
    /// Transactions that are neither committed nor aborted.
    var openTransactions: [TransactionDescription] = []

    /// The part from which the health verdict is formed.
    func survey(of view: ClusterView) -> ClusterSurvey {
        let visits = bootstrapServers.map(\.visit) + singleAddressVisits
        var survey = ClusterSurvey(view: view, now: now, bootstrapAccounts: visits.compactMap(\.answer?.account))
        for broker in view.brokers {
            guard let visit = nodes[broker.id] else { continue }
            if let response = visit.answer {
                survey.responses[broker.id] = response.isOther ? .otherNode : .account(response.account)
            } else if let trouble = Diagnosis.trouble(visit, at: broker.address, now) {
                survey.responses[broker.id] = .failed(trouble.what)
            }
        }
        return survey
    }
}
