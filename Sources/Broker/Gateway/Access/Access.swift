package import Authorization
package import ClusterMetadata
package import KafkaProtocol

/// The permissions of a request's client under the newest ACLs on this node. Handlers do all their authorization through this type.
package struct Access {
    package let request: Request
    private let control: AccessControl
    private let rights: Rights
    private var recordsDenials = true

    fileprivate init(_ request: Request, _ rights: Rights, control: AccessControl) {
        self.request = request
        self.rights = rights
        self.control = control
    }

    /// The newest published metadata.
    package var metadata: MetadataImage { control.cluster.metadata }

    /// The same permissions, for a check that another node repeats and records.
    var unrecorded: Access {
        var access = self
        access.recordsDenials = false
        return access
    }

    /// The client, for checking its permissions later; nil if authorization is disabled.
    package var asConfigOwner: ConfigOwner? {
        control.isEnabled ? ConfigOwner(principal: "\(request.connection.principal)", address: request.connection.address) : nil
    }

    /// Whether the operation is allowed. A denial is recorded for the operator.
    package func allows(_ operation: AccessOperation, on type: ResourceType, _ name: String) -> Bool {
        if rights.areAll { return true }
        guard rights.allow(operation, on: type, name) || !refuses(operation, on: type, name) else { return false }
        // The registry's topic has the schemas of all subjects. Only a user who could grant itself their ACLs may read or change it.
        let isDescribing = operation == .describe || operation == .describeConfigs
        return type != .topic || isDescribing || !name.hasSameBytes(as: RegistryTopic.name) || allowsOnCluster(.alter)
    }

    package func allowsOnCluster(_ operation: AccessOperation) -> Bool { allows(operation, on: .cluster, ResourceType.clusterName) }

    /// Checks for a cluster permission that makes other permissions unnecessary. Records no denial: the caller checks those next.
    package func hasOnCluster(_ operation: AccessOperation) -> Bool { rights.allow(operation, on: .cluster, ResourceType.clusterName) }

    /// Like ``hasOnCluster(_:)``, for a permission on any resource of a type.
    func hasSomewhere(_ operation: AccessOperation, on type: ResourceType) -> Bool { rights.allowSomewhere(operation, on: type) }

    /// Whether a response may list a resource that the request did not name. Omitting it is not recorded as a denial.
    package func shows(_ type: ResourceType, _ name: String, for operation: AccessOperation = .describe) -> Bool {
        rights.areAll || rights.allow(operation, on: type, name) || control.refusals.isTrial
    }

    /// The client's authorized operations on a resource, as the bit field of KIP-430.
    package func operations(on type: ResourceType, _ name: String) -> Int32 {
        type.operations.intersection(rights.operations(on: type, name)).rawValue
    }

    /// The client's authorized operations on the cluster; 0 if it may not describe the cluster.
    package var operationsOnCluster: Int32 {
        rights.allow(.describe, on: .cluster, ResourceType.clusterName) ? operations(on: .cluster, ResourceType.clusterName) : 0
    }

    private func refuses(_ operation: AccessOperation, on type: ResourceType, _ name: String) -> Bool {
        let isTrial = control.refusals.isTrial
        guard recordsDenials else { return !isTrial }
        if !isTrial { request.context.refusedNames.count += 1 }
        guard request.context.refusedNames.takeRecord() else {
            control.localNode.audit?.omit(.denial)
            return !isTrial
        }
        return control.refusals.note(
            Refusal(
                principal: Name("\(request.context.principal)"), address: request.connection.address, operation: operation, type: type,
                name: Name(name)), in: control.localNode.environment, on: "\(request.context.listener)", clientID: request.clientID)
    }
}

extension Access {
    /// False if the client may do everything, or if the names exceed the request's work limit, so that none of them is served.
    package func needsCheck(ofNames count: Int) -> Bool { !rights.areAll && !request.context.refusesAll(names: count) }

    /// Removes the elements for which the client is not authorized. A list that exceeds the request's work limit is left unchecked: the
    /// handler must call ``RequestContext/take(work:)`` before it acts, and that call fails.
    /// - Parameter name: the name of an element's resource. An element is kept if this returns nil.
    /// - Returns: the removed elements.
    package func withhold<Element>(
        from list: inout [Element], _ operation: AccessOperation, on type: ResourceType, name: (Element) -> String?
    ) -> [Element] {
        guard needsCheck(ofNames: list.count) else { return [] }
        var withheld: [Element] = []
        list.removeAll { element in
            guard let name = name(element), !allows(operation, on: type, name) else { return false }
            withheld.append(element)
            return true
        }
        return withheld
    }

    /// Authorizes a request that needs a permission on the cluster.
    package func toCluster<Answer>(_ operation: AccessOperation, else refusal: (ErrorCode) -> Answer) -> Admission<Answer> {
        allowsOnCluster(operation) ? .served : .refused(refusal(.clusterAuthorizationFailed))
    }

    /// Authorizes a request for one consumer group.
    package func toGroup<Answer>(_ name: String, _ operation: AccessOperation, else refusal: (ErrorCode) -> Answer) -> Admission<Answer> {
        allows(operation, on: .group, name) ? .served : .refused(refusal(.groupAuthorizationFailed))
    }

    /// Whether the client may commit offsets for a group. A commit by a non-member resets the offsets, and the operator can require another
    /// permission than Read for that.
    /// - Parameter generation: the generation in the request; negative for a non-member.
    package func allowsCommit(for group: String, in generation: Int32) -> Bool {
        let needed = generation < 0 ? control.cluster.settings[BrokerConfigs.groupResetOperation] : .read
        return allows(needed, on: .group, group)
    }
}

/// Determines the permissions of clients from the newest ACLs, and caches them in their connections. Confined to its core.
package final class AccessControl {
    let localNode: LocalNode
    fileprivate let refusals: Refusals
    let cluster: ClusterState
    /// nil: every client may do everything.
    private var authorizer: Authorizer?
    /// The ``MetadataImage/aclsVersion`` for which `authorizer` has its settings.
    private var authorizerVersion: UInt64?

    init(localNode: LocalNode, refusals: Refusals, cluster: ClusterState) {
        self.localNode = localNode
        self.refusals = refusals
        self.cluster = cluster
        authorizer = localNode.authorization.map { Authorizer($0) }
    }

    /// Whether the node has an authorizer.
    package var isEnabled: Bool { authorizer != nil }

    package func access(of request: Request) -> Access { Access(request, rights(of: request.connection), control: self) }

    /// Like ``Access/allows(_:on:_:)``, for work that a node does later on behalf of a client.
    package func allows(_ owner: ConfigOwner, _ operation: AccessOperation, onTopic topic: String) -> Bool {
        guard authorizer != nil else { return true }
        let rights = rights(of: Name(owner.principal), at: owner.address, in: cluster.metadata)
        func allows(_ operation: AccessOperation, on type: ResourceType, _ name: String) -> Bool {
            if rights.allow(operation, on: type, name) { return true }
            let refusal = Refusal(
                principal: Name(owner.principal), address: owner.address, operation: operation, type: type, name: Name(name))
            return !refusals.note(refusal, in: localNode.environment)
        }
        guard allows(operation, on: .topic, topic) else { return false }
        return operation == .describe || topic != RegistryTopic.name || allows(.alter, on: .cluster, ResourceType.clusterName)
    }

    /// Whether the ACLs allow it. A denial is not recorded.
    package func hasOnCluster(_ owner: ConfigOwner, _ operation: AccessOperation) -> Bool {
        rights(of: Name(owner.principal), at: owner.address, in: cluster.metadata).allow(operation, on: .cluster, ResourceType.clusterName)
    }

    private func rights(of connection: Connection) -> Rights {
        guard authorizer != nil else { return .all }
        let metadata = cluster.metadata
        if let known = connection.authentication.cachedRights, known.version == metadata.aclsVersion {
            return known.rights
        }
        let rights = rights(of: Name("\(connection.principal)"), at: connection.address, in: metadata)
        connection.authentication.cachedRights = (metadata.aclsVersion, rights)
        return rights
    }

    private func rights(of principal: Name, at address: String, in metadata: MetadataImage) -> Rights {
        if authorizerVersion != metadata.aclsVersion {
            authorizer = localNode.authorization(in: metadata).map { Authorizer($0) }
            authorizerVersion = metadata.aclsVersion
        }
        // The authorizer is mutated in place, because it caches its results.
        return authorizer?.rights(of: principal, at: address, by: metadata.acls, version: metadata.aclsVersion) ?? .all
    }
}
