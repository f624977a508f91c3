/// Limits of the audit log.
public struct AuditLimits: Sendable {
    /// Bytes per second of audit log for each of: denials, successful authentications, failed authentications, rejected changes and the
    /// routine changes of applications. One client gets a quarter, and a burst may use five minutes' worth. Further events are only
    /// counted. Administrative changes have no limit. Setting: operational.
    public var bytesPerSecond = 2 << 10
    /// Bytes of changes that may wait to be written. Further ones are counted as lost.
    public var queuedChangeBytesMax = 32 << 20
    /// The same for all other events together.
    public var queuedOtherBytesMax = 4 << 20

    public init() {}
}
