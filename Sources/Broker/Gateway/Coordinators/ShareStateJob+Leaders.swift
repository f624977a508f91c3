import ClusterMetadata
import Coordination
package import GroupCoordinator
package import KafkaProtocol

extension ShareStateJob {
    /// Sends the steps to the leaders of their partitions. `done` gets a code for each step, in a later turn.
    package func send(from core: GatewayCore, done: @escaping ([ErrorCode]) -> Void) {
        let metadata = core.metadata
        let calls = steps.enumerated().compactMap { place, step -> (place: Int, request: ShareStateRequest)? in
            guard let name = metadata.topicNames[step.partition.topic], let record = metadata.partition(name, step.partition.partition)
            else { return nil }
            let operation: ShareStateOperation =
                switch step.action {
                case .initialize(let offset): .initialize(epoch: stateEpoch, startOffset: offset)
                case .reset(let offset): .reset(epoch: stateEpoch, startOffset: offset)
                case .delete: .delete(epoch: stateEpoch)
                }
            return (place, ShareStateRequest(group: group, partition: record.group, operation: operation))
        }
        core.shareStates.perform(calls.map(\.request)) { [weak runtime = core.runtime] results in
            var codes = Array(repeating: ErrorCode.unknownTopicOrPartition, count: steps.count)
            for (call, result) in zip(calls, results) {
                codes[call.place] = if case .failure(let code) = result { code } else { ErrorCode.none }
            }
            if let runtime { _ = runtime.setTimer(at: runtime.now) { done(codes) } }
        }
    }
}
