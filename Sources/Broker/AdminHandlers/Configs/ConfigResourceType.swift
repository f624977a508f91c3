import Authorization
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol

/// The types of config resources, with their protocol codes.
enum ConfigResourceType: Int8, CaseIterable {
    case topic = 2
    case broker = 4
    case brokerLogger = 8
    case clientMetrics = 16
    case group = 32
}

extension ConfigTarget {
    /// The resource that a request names, if its settings can be altered.
    /// - Throws: always ``OperationError/Kind/invalidRequest``, with Kafka's message where Kafka has one.
    init(type: Int8, name: String) throws(OperationError) {
        switch ConfigResourceType(rawValue: type) {
        case .topic: self = .topic(name)
        case .group: self = .group(name)
        case .broker where name.isEmpty: self = .clusterDefaults
        case .broker:
            guard let id = Int32(name) else { throw OperationError(.invalidRequest, "Broker id must be an integer, but it is: \(name)") }
            self = .node(NodeID(id))
        case .brokerLogger:
            throw OperationError(.invalidRequest, "change a node's log level on its admin HTTP port, at /log-level")
        case .clientMetrics:
            throw OperationError(.invalidRequest, "client metrics subscriptions are not supported")
        case nil:
            throw OperationError(.invalidRequest, "Unknown resource type \(type)")
        }
    }
}

extension Access {
    /// Removes the config resources on which the client may not perform the operation.
    /// - Returns: the removed elements, each with its error code.
    func withheld<Element>(
        from list: inout [Element], _ operation: AccessOperation, resource: (Element) -> (type: Int8, name: String)
    ) -> [(Element, ErrorCode)] {
        guard needsCheck(ofNames: list.count) else { return [] }
        var withheld: [(Element, ErrorCode)] = []
        list.removeAll { element in
            let (type, name) = resource(element)
            guard let code = refusal(of: type, name, operation) else { return false }
            withheld.append((element, code))
            return true
        }
        return withheld
    }

    /// nil: the operation is allowed.
    private func refusal(of resourceType: Int8, _ name: String, _ operation: AccessOperation) -> ErrorCode? {
        switch ConfigResourceType(rawValue: resourceType) {
        case .topic: allows(operation, on: .topic, name) ? nil : .topicAuthorizationFailed
        case .group: allows(operation, on: .group, name) ? nil : .groupAuthorizationFailed
        case .broker, .brokerLogger, .clientMetrics, nil: allowsOnCluster(operation) ? nil : .clusterAuthorizationFailed
        }
    }
}
