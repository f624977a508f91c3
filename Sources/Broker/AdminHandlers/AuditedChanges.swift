import AdminProtocol
import Authentication
import Authorization
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore

// The audit events of this module's handlers. They are in one file, so that a reviewer can see that none has a secret.

extension Array {
    /// No resource has more than 200 settings, so only a faulty request is shortened.
    fileprivate func auditedDetails(_ describe: (Element) -> String) -> [String] {
        prefix(200).map(describe) + (count > 200 ? ["... (\(count) in all)"] : [])
    }
}

// MARK: - Topics

extension CreateTopicsHandler {
    static func change(in message: CreateTopicsRequest, _ scope: AuditScope) -> AuditedChange<CreateTopicsResponse>? {
        guard !message.validateOnly else { return nil }
        return AuditedChange { response, event in
            let codes = ResultCodes(response?.topics, name: \.name, code: \.errorCode)
            for topic in message.topics {
                event.add(
                    "topic", topic.name, codes[topic.name],
                    ["partitions=\(topic.numPartitions)", "replicas=\(topic.replicationFactor)"].filter { !$0.hasSuffix("=-1") }
                        + topic.configs.auditedDetails { ConfigResourceType.topic.audited($0.name, $0.value, scope) })
            }
        }
    }
}

extension CreatePartitionsHandler {
    static func change(in message: CreatePartitionsRequest, _ scope: AuditScope) -> AuditedChange<CreatePartitionsResponse>? {
        guard !message.validateOnly else { return nil }
        return AuditedChange { response, event in
            let codes = ResultCodes(response?.results, name: \.name, code: \.errorCode)
            for topic in message.topics { event.add("topic", topic.name, codes[topic.name], ["partitions=\(topic.count)"]) }
        }
    }
}

extension DeleteTopicsHandler {
    static func change(in message: DeleteTopicsRequest, _ scope: AuditScope) -> AuditedChange<DeleteTopicsResponse>? {
        AuditedChange { response, event in
            func name(_ name: String?, _ id: KafkaUUID) -> String { name ?? scope.metadata.topicNames[id] ?? "\(id)" }
            // The response has the names of topics that this node did not know yet.
            for topic in response?.responses ?? [] { event.add("topic", name(topic.name, topic.topicId), topic.errorCode) }
            guard response == nil else { return }
            for topic in message.topicNames + message.topics.map({ name($0.name, $0.topicId) }) { event.add("topic", topic, nil) }
        }
    }
}

// MARK: - Settings

extension ConfigResourceType {
    /// `name=value`. Only a known setting shows its value, because a misspelt name may be that of a password. A URL with a user or a
    /// query is hidden too.
    fileprivate func audited(_ name: String, _ value: String?, _ scope: AuditScope) -> String {
        let definition: ConfigDefinition? =
            switch self {
            case .topic: TopicConfigs.definition(name)?.config
            case .broker: BrokerConfigs.definition(name)
            case .group: GroupConfigs.definition(name, in: scope.metadata, node: NodeID(0), staticConfigs: [:])
            case .brokerLogger, .clientMetrics: nil
            }
        guard let value else { return "\(name)=" }
        let mayHoldCredentials = value.utf8.contains { "@?#".utf8.contains($0) } && value.contains("://")
        return "\(name)=\(definition?.isSensitive == false && !mayHoldCredentials ? value : "[hidden]")"
    }
}

extension ChangeEvent {
    fileprivate mutating func add(config code: Int8, _ name: String, _ codes: ResultCodes, details: (ConfigResourceType) -> [String]) {
        let type = ConfigResourceType(rawValue: code)
        add(type.map { "\($0)" } ?? "\(code)", name, codes[name, Int32(code)], type.map(details) ?? [])
    }
}

extension AlterConfigsHandler {
    static func change(in message: AlterConfigsRequest, _ scope: AuditScope) -> AuditedChange<AlterConfigsResponse>? {
        guard !message.validateOnly else { return nil }
        return AuditedChange { response, event in
            let codes = ResultCodes(response?.responses) { [($0.resourceName, Int32($0.resourceType), $0.errorCode)] }
            for resource in message.resources {
                event.add(config: resource.resourceType, resource.resourceName, codes) { type in
                    resource.configs.auditedDetails { type.audited($0.name, $0.value, scope) }
                }
            }
        }
    }
}

extension IncrementalAlterConfigsHandler {
    static func change(in message: IncrementalAlterConfigsRequest, _ scope: AuditScope) -> AuditedChange<IncrementalAlterConfigsResponse>? {
        guard !message.validateOnly else { return nil }
        return AuditedChange { response, event in
            let codes = ResultCodes(response?.responses) { [($0.resourceName, Int32($0.resourceType), $0.errorCode)] }
            for resource in message.resources {
                event.add(config: resource.resourceType, resource.resourceName, codes) { type in
                    resource.configs.auditedDetails { config in
                        let verb = ConfigOperation.Verb(rawValue: config.configOperation)
                        let setting = verb == .delete ? config.name : type.audited(config.name, config.value, scope)
                        return "\(verb.map { "\($0)" } ?? "\(config.configOperation)") \(setting)"
                    }
                }
            }
        }
    }
}

extension AlterClientQuotasHandler {
    static func change(in message: AlterClientQuotasRequest, _ scope: AuditScope) -> AuditedChange<AlterClientQuotasResponse>? {
        guard !message.validateOnly else { return nil }
        func name(_ parts: [(String, String?)]) -> String {
            Dictionary(parts) { $1 }.map { "\($0.key)=\($0.value ?? "<default>")" }.sorted().joined(separator: ",")
        }
        return AuditedChange { response, event in
            let codes = ResultCodes(response?.entries) { [(name($0.entity.map { ($0.entityType, $0.entityName) }), 0, $0.errorCode)] }
            for entry in message.entries {
                let name = name(entry.entity.map { ($0.entityType, $0.entityName) })
                event.add(
                    "quota", name, codes[name],
                    entry.ops.auditedDetails { $0.remove ? "delete \($0.key)" : "set \($0.key)=\($0.value)" })
            }
        }
    }
}

// MARK: - Access

extension ChangeEvent {
    /// An ACL, or a filter for ACLs. A nil or unknown field of a filter is shown as `any`.
    fileprivate mutating func add(
        acl type: Int8, _ name: String?, pattern: Int8, principal: String?, host: String?, operation: Int8, permission: Int8,
        _ code: ErrorCode?
    ) {
        func text(_ value: (some Any)?) -> String { value.map { "\($0)" } ?? "any" }
        add(
            text(ResourceType(rawValue: type)), name ?? "", code,
            [
                "pattern=\(text(RuleFilter.Names(rawValue: pattern)))", "principal=\(text(principal))", "host=\(text(host))",
                "operation=\(text(AccessOperation(rawValue: operation)))", "permission=\(text(Permission(rawValue: permission)))",
            ])
    }
}

extension CreateAclsHandler {
    static func change(in message: CreateAclsRequest, _ scope: AuditScope) -> AuditedChange<CreateAclsResponse>? {
        AuditedChange { response, event in
            for (index, acl) in message.creations.enumerated() {
                event.add(
                    acl: acl.resourceType, acl.resourceName, pattern: acl.resourcePatternType, principal: acl.principal, host: acl.host,
                    operation: acl.operation, permission: acl.permissionType, response?.results.dropFirst(index).first?.errorCode)
            }
        }
    }
}

extension DeleteAclsHandler {
    /// Lists the deleted ACLs, and the filters that have deleted none.
    static func change(in message: DeleteAclsRequest, _ scope: AuditScope) -> AuditedChange<DeleteAclsResponse>? {
        AuditedChange { response, event in
            for (index, filter) in message.filters.enumerated() {
                let result = response?.filterResults.dropFirst(index).first
                for acl in result?.matchingAcls ?? [] {
                    event.add(
                        acl: acl.resourceType, acl.resourceName, pattern: acl.patternType, principal: acl.principal, host: acl.host,
                        operation: acl.operation, permission: acl.permissionType, acl.errorCode)
                }
                guard result?.matchingAcls.isEmpty ?? true else { continue }
                event.add(
                    acl: filter.resourceTypeFilter, filter.resourceNameFilter, pattern: filter.patternTypeFilter,
                    principal: filter.principalFilter, host: filter.hostFilter, operation: filter.operation,
                    permission: filter.permissionType, result.map { $0.errorCode.isNone ? .resourceNotFound : $0.errorCode })
            }
        }
    }
}

extension AlterUserScramCredentialsHandler {
    static func change(
        in message: AlterUserScramCredentialsRequest, _ scope: AuditScope
    ) -> AuditedChange<AlterUserScramCredentialsResponse>? {
        func name(_ mechanism: Int8) -> String { ScramMechanism(rawValue: UInt8(bitPattern: mechanism))?.name ?? "\(mechanism)" }
        return AuditedChange { response, event in
            let codes = ResultCodes(response?.results, name: \.user, code: \.errorCode)
            for old in message.deletions { event.add("user", old.name, codes[old.name], ["delete \(name(old.mechanism))"]) }
            for new in message.upsertions { event.add("user", new.name, codes[new.name], ["set \(name(new.mechanism))"]) }
        }
    }
}

extension CreateDelegationTokenHandler {
    static func change(in message: CreateDelegationTokenRequest, _ scope: AuditScope) -> AuditedChange<CreateDelegationTokenResponse>? {
        AuditedChange { response, event in
            let owner = response.map { ["owner=\($0.principalType):\($0.principalName)"] } ?? []
            event.add(
                "delegation token", response?.tokenId ?? "", response?.errorCode,
                owner + message.renewers.auditedDetails { "renewer=\($0.principalType):\($0.principalName)" })
        }
    }
}

extension AuditScope {
    /// The id of the token that has this password; empty if there is none.
    fileprivate func tokenID(_ password: ByteBuffer) -> String {
        guard password.readableBytes <= 1024 else { return "" }
        let fingerprint = TokenSecret.fingerprint(of: Array(password.readableBytesView))
        return metadata.tokens.unordered.first { $0.fingerprint == fingerprint }?.id ?? ""
    }
}

extension RenewDelegationTokenHandler {
    static func change(in message: RenewDelegationTokenRequest, _ scope: AuditScope) -> AuditedChange<RenewDelegationTokenResponse>? {
        AuditedChange { response, event in
            let id = scope.tokenID(message.hmac)
            event.add("delegation token", id, response?.errorCode, ["period-ms=\(message.renewPeriodMs)"])
        }
    }
}

extension ExpireDelegationTokenHandler {
    static func change(in message: ExpireDelegationTokenRequest, _ scope: AuditScope) -> AuditedChange<ExpireDelegationTokenResponse>? {
        AuditedChange { response, event in
            let id = scope.tokenID(message.hmac)
            event.add("delegation token", id, response?.errorCode, ["period-ms=\(message.expiryTimePeriodMs)"])
        }
    }
}

// MARK: - The cluster

extension AlterPartitionReassignmentsHandler {
    static func change(
        in message: AlterPartitionReassignmentsRequest, _ scope: AuditScope
    ) -> AuditedChange<AlterPartitionReassignmentsResponse>? {
        AuditedChange { response, event in
            let codes = ResultCodes(response?.responses, whole: response?.errorCode) { topic in
                topic.partitions.map { (topic.name, $0.partitionIndex, $0.errorCode) }
            }
            for topic in message.topics {
                for partition in topic.partitions {
                    event.add(
                        "topic", topic.name, codes[topic.name, partition.partitionIndex],
                        ["partition=\(partition.partitionIndex)", partition.replicas.map { "replicas=\($0)" } ?? "cancel"])
                }
            }
        }
    }
}

extension AlterReplicaLogDirsHandler {
    static func change(in message: AlterReplicaLogDirsRequest, _ scope: AuditScope) -> AuditedChange<AlterReplicaLogDirsResponse>? {
        AuditedChange { response, event in
            let codes = ResultCodes(response?.results) { topic in
                topic.partitions.map { (topic.topicName, $0.partitionIndex, $0.errorCode) }
            }
            for directory in message.dirs {
                for topic in directory.topics {
                    for index in topic.partitions {
                        event.add("topic", topic.name, codes[topic.name, index], ["partition=\(index)", "directory=\(directory.path)"])
                    }
                }
            }
        }
    }
}

extension ElectLeadersHandler {
    static func change(in message: ElectLeadersRequest, _ scope: AuditScope) -> AuditedChange<ElectLeadersResponse>? {
        AuditedChange { response, event in
            let election = "election=\(message.electionType == 0 ? "preferred" : "unclean")"
            let topics = response?.replicaElectionResults ?? []
            for topic in topics {
                for result in topic.partitionResult {
                    event.add("topic", topic.topic, result.errorCode, ["partition=\(result.partitionId)", election])
                }
            }
            // The response to a request for all partitions lists only those that needed an election.
            if topics.isEmpty { event.add("cluster", "", response?.errorCode, [election]) }
        }
    }
}

extension UpdateFeaturesHandler {
    static func change(in message: UpdateFeaturesRequest, _ scope: AuditScope) -> AuditedChange<UpdateFeaturesResponse>? {
        guard !message.validateOnly else { return nil }
        return AuditedChange { response, event in
            for update in message.featureUpdates {
                event.add("feature", update.feature, response?.errorCode, ["level=\(update.maxVersionLevel)"])
            }
        }
    }
}

extension UnregisterBrokerHandler {
    static func change(in message: UnregisterBrokerRequest, _ scope: AuditScope) -> AuditedChange<UnregisterBrokerResponse>? {
        AuditedChange { response, event in event.add("broker", "\(message.brokerId)", response?.errorCode) }
    }
}

extension BalanceClusterHandler {
    func change(in operation: BalanceCluster) -> AuditedChange<BalanceClusterReply>? {
        guard let action = BalanceCluster.Action(rawValue: operation.action), action != .plan else { return nil }
        return AuditedChange { reply, event in event.add("cluster", "", reply?.errorCode, ["\(action)"]) }
    }
}
