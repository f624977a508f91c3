package import KafkaMessages
package import KafkaProtocol

/// Lets a feature hold or reject a group's requests before they reach the coordinator. Confined to its core.
package protocol GroupAdmission: AnyObject {
    /// While it is false, handlers skip the admission and allocate nothing for it.
    var isActive: Bool { get }
    /// The error message for a request that has not passed.
    var reason: String { get }

    /// Calls `resume` with whether the request may be served: at once if nothing holds it, and otherwise in order of arrival.
    /// - Parameter moves: whether the request makes this cluster the group's. Fetching offsets does not: monitoring tools do it too.
    func pass(_ request: Request, of group: String, reading topics: [String], moves: Bool, resume: @escaping (Bool) -> Void)
    func pass(_ request: Request, joining message: JoinGroupRequest, resume: @escaping (Bool) -> Void)
    /// The topics that a subscription's regular expression matches, among those for which a group may be held.
    func topics(matching expression: String?) -> [String]
    /// Whether the group must not get records of the topic yet, for a request that cannot wait. If so, this begins its admission.
    func holds(_ group: String, in topic: KafkaUUID) -> Bool
}
