import Coordination
import Environment
package import KafkaProtocol

/// Changes to a share group's delivery state, which the leaders of the partitions must make.
package struct ShareStateJob: Equatable, Sendable {
    package enum Action: Equatable, Sendable {
        /// Creates the state unless it exists. With -1 the group's settings choose the start.
        case initialize(startOffset: Int64)
        case reset(startOffset: Int64)
        case delete
    }

    package struct Step: Equatable, Sendable {
        package var partition: GroupTopicPartition
        package var action: Action
    }

    package let group: String
    package let stateEpoch: Int64
    package let steps: [Step]
    let number: UInt64
}

/// The result of an administrator's change to a share group.
package struct ShareAdminResult: Equatable, Sendable {
    /// The error of the whole request.
    package var code: ErrorCode
    package var message: String?
    /// The result for each partition that was concerned.
    package var partitions: [GroupTopicPartition: ErrorCode] = [:]

    package init(code: ErrorCode = .none, message: String? = nil) {
        self.code = code
        self.message = message
    }
}

/// Where a group's work for the leaders of its partitions stands.
struct ShareUpkeep {
    enum Change {
        case reset([GroupTopicPartition: Int64], in: [AssignedTopic])
        case deleteTopics(Set<KafkaUUID>)
        case deleteGroup
    }

    struct AdminRequest {
        let change: Change
        let reply: Reply<ShareAdminResult>
    }

    struct Running {
        let job: ShareStateJob
        /// Whether it serves the first of ``requests``.
        let isRequested: Bool
        let deadline: Instant
        /// One for each step, once the leaders have responded.
        var results: [ErrorCode]?
    }

    /// One job runs at a time, so that the leaders get the changes in order.
    var running: Running?
    /// The oldest first. No member may join while there are any.
    var requests: [AdminRequest] = []
    /// The ``GroupCatalog/version`` against which the topics were last checked; nil if they must be checked again.
    var checkedVersion: UInt64?
    /// When to repeat the steps that have failed.
    var retryAt: Instant?
    /// When the leaders were last asked to confirm the state of all subscribed partitions. An unclean election can lose it.
    var auditedAt: Instant?
    /// Whether there may have been an unclean election since then.
    var isAuditUrgent = false
    /// A topic whose leaders had no room for the group in the last job.
    var rejectedTopic: String?
    let timer = TimerSlot()

    var isIdle: Bool { running == nil && requests.isEmpty }
}
