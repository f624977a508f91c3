package import NIOCore

/// A request to the controller, which is the leader of the metadata. Schemas/Peers/Calls/Controller.schema defines the encoding.
package enum ControllerRequest: Equatable, Sendable {
    /// Appends these encoded commands, if the metadata still has the version on which they were decided.
    case propose(version: UInt64, commands: [ByteBuffer])
    /// Requests the latest version.
    case confirm
}

/// The controller's response. It does not say whether commands were accepted: the requester sees that in the log.
package struct ControllerResponse: Equatable, Sendable {
    package enum Outcome: Sendable {
        /// `version` is the latest committed version. A decision on any other version is void.
        case stands
        /// This node does not lead the metadata.
        case notController
        /// The controller's disk is full.
        case diskFull
        /// Too many bytes are waiting to be committed.
        case overloaded
        /// The controller cannot decode the request or its commands.
        case unreadable
    }

    package var outcome: Outcome
    package var version: UInt64

    package init(_ outcome: Outcome, version: UInt64 = 0) {
        self.outcome = outcome
        self.version = version
    }
}
