import AdminProtocol
import Gateway
import KafkaMessages
import KafkaProtocol

/// Serves the operations that commands and mirrors up to release 0.4.0 send as tagged fields of DescribeCluster.
struct ReleasedOperations {
    let administration: Administration

    /// Either responds to the request, or calls `describeCluster` with the fields that its ordinary response must also have.
    func serve(_ message: DescribeClusterRequest, _ request: Request, describeCluster: @escaping (DescribeClusterResponse) -> Void) {
        /// - Returns: false if the request does not ask for the operation, or this node does not serve it.
        func start<Operation: AdminOperation>(
            _: Operation.Type, addingTo response: DescribeClusterResponse = .init(), then next: @escaping (DescribeClusterResponse) -> Void
        ) -> Bool {
            guard let form = Operation.releasedForm, let operation = form.operation(message) else { return false }
            guard let endpoint = administration.endpoint(of: Operation.self) else { return false }
            endpoint.perform(operation, request) { result in
                switch result {
                case .failure(let refusal): request.respond(DescribeClusterResponse.with { $0.errorCode = refusal.code })
                case .success(let reply):
                    var response = response
                    form.addReply(reply, &response)
                    next(response)
                }
            }
            return true
        }
        func flushAndDescribe(_ status: DescribeClusterResponse) {
            if !start(FlushArchive.self, addingTo: status, then: describeCluster) { describeCluster(status) }
        }
        if start(CallRegistry.self, then: { request.respond($0) }) { return }
        if start(ManageLinks.self, then: { request.respond($0) }) { return }
        if !start(DescribeNode.self, then: flushAndDescribe) { flushAndDescribe(DescribeClusterResponse()) }
    }
}
