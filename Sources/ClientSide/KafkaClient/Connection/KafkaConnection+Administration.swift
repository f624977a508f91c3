package import AdminProtocol
import KafkaMessages
import KafkaProtocol

extension KafkaConnection {
    /// Sends an operation once, in its released form if the server lacks MartletAdmin.
    /// - Returns: nil if the server does not serve the operation.
    package func administer<Operation: AdminOperation>(
        _ operation: Operation, timeout: Duration? = nil
    ) async throws(KafkaClientError) -> Operation.Reply? {
        switch try await result(of: operation, timeout: timeout) {
        case .success(let reply): return reply
        case .failure(let refusal) where refusal.code == AdminRefusal.unsupported.code: return nil
        case .failure(let refusal): throw .refused(refusal.code, about: Operation.name, detail: refusal.message)
        }
    }

    private func result<Operation: AdminOperation>(
        of operation: Operation, timeout: Duration?
    ) async throws(KafkaClientError) -> Result<Operation.Reply, AdminRefusal> {
        guard versions.highest(MartletAdminRequest.self) != nil else {
            guard let form = Operation.releasedForm, versions[.describeCluster] != nil else { return .failure(.unsupported) }
            return form.result(in: try await send(form.request(operation), timeout: timeout))
        }
        let request: MartletAdminRequest
        do {
            request = try MartletAdminRequest(operation)
        } catch {
            throw .invalid("\(Operation.name) cannot be encoded: \(error)")
        }
        return try await send(request, timeout: timeout).result(of: Operation.self)
    }
}

extension AdminOperation {
    /// Sends the operation once. Returns nil if the node does not serve it.
    package func send(with client: KafkaClient, to target: KafkaClient.Target, timeout: Duration? = nil) async throws(KafkaClientError)
        -> Reply?
    {
        let connection = try await client.connection(to: target)
        do throws(KafkaClientError) {
            return try await connection.administer(self, timeout: timeout)
        } catch {
            if error.code == nil { await client.forget(connection, after: error) }
            throw error
        }
    }
}
