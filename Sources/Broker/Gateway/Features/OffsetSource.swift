package import Coordination
package import KafkaMessages
package import KafkaProtocol

/// Another system in which a group may have committed later than here. Confined to its core.
package protocol OffsetSource: AnyObject {
    /// Commits the newer offsets of the named partitions, before OffsetFetch reads them.
    /// - Parameter done: gets the error for the group's response, or `none` if the offsets may be read.
    func update(_ group: OffsetFetchRequest.OffsetFetchRequestGroup, done: @escaping (Result<ErrorCode, CoordinatorError>) -> Void)
}

/// Connects the handler of OffsetFetch to the source of a feature's service, which is created after the handlers.
package final class OffsetSources {
    /// At most one feature provides it.
    package weak var source: (any OffsetSource)?
}
