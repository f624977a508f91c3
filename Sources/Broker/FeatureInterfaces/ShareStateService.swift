package import Coordination
package import Gateway
package import KafkaProtocol

/// The delivery state of share groups on any node, as other features use it. Confined to its core.
package protocol ShareStateService: FeaturePart {
    /// - Parameter done: gets the outcomes in order. `COORDINATOR_NOT_AVAILABLE` means that no leader has responded within 5 s, and the
    ///   operation may still take effect.
    func perform(_ requests: [ShareStateRequest], done: @escaping ([Result<ShareStateResult, ErrorCode>]) -> Void)
}
