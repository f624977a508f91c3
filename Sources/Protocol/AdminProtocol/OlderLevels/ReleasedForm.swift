package import KafkaMessages
import KafkaProtocol
import NIOCore

/// An operation as tagged fields of DescribeCluster, which is how nodes and commands up to release 0.4.0 exchange it.
package struct ReleasedForm<Operation: AdminOperation> {
    package let request: (Operation) -> DescribeClusterRequest
    /// Nil if the request does not ask for this operation.
    package let operation: (DescribeClusterRequest) -> Operation?
    package let addReply: (Operation.Reply, inout DescribeClusterResponse) -> Void
    /// Nil if the server has ignored the request's fields.
    let reply: (DescribeClusterResponse) -> Operation.Reply?

    package func result(in response: DescribeClusterResponse) -> Result<Operation.Reply, AdminRefusal> {
        if let reply = reply(response) { return .success(reply) }
        return .failure(response.errorCode.isNone ? .unsupported : AdminRefusal(response.errorCode, response.errorMessage))
    }
}

extension DescribeNode {
    package static var releasedForm: ReleasedForm<Self>? {
        ReleasedForm(
            request: { _ in .with { $0.includeNode = true } },
            operation: { $0.includeNode ? Self() : nil },
            addReply: { reply, response in response = reply },
            reply: { $0 })
    }
}

extension FlushArchive {
    package static var releasedForm: ReleasedForm<Self>? {
        ReleasedForm { flush in
            .with { $0.archiveFlushId = flush.id }
        } operation: { request in
            request.archiveFlushId == 0 ? nil : Self.with { $0.id = request.archiveFlushId }
        } addReply: { reply, response in
            response.archiveFlushWaiting = reply.waiting
            response.archiveFlushed = reply.topics.map { topic in
                .with {
                    $0.topic = topic.name
                    $0.partitionCount = topic.partitionCount
                    $0.partitions = topic.partitions
                }
            }
        } reply: { response in
            guard response.archiveFlushWaiting >= 0 else { return nil }
            var reply = Reply()
            reply.waiting = response.archiveFlushWaiting
            reply.topics = response.archiveFlushed.map { flushed in
                .with {
                    $0.name = flushed.topic
                    $0.partitionCount = flushed.partitionCount
                    $0.partitions = flushed.partitions
                }
            }
            return reply
        }
    }
}

extension CallRegistry {
    package static var releasedForm: ReleasedForm<Self>? {
        ReleasedForm { call in
            .with {
                $0.registryMethod = call.method
                $0.registryTarget = call.target
                $0.registryBody = call.body
            }
        } operation: { request in
            guard !request.registryTarget.isEmpty else { return nil }
            return Self.with {
                $0.method = request.registryMethod
                $0.target = request.registryTarget
                $0.body = request.registryBody
            }
        } addReply: { reply, response in
            response.registryStatus = reply.status
            response.registryBody = reply.body
        } reply: { response in
            guard response.registryStatus != 0 else { return nil }
            return Reply.with {
                $0.status = response.registryStatus
                $0.body = response.registryBody
            }
        }
    }
}

extension ManageLinks {
    package static var releasedForm: ReleasedForm<Self>? {
        ReleasedForm { call in
            .with { $0.mirrorRequest = call.mirrorOperation }
        } operation: { request in
            request.mirrorRequest.readableBytes == 0 ? nil : Self.with { $0.mirrorOperation = request.mirrorRequest }
        } addReply: { reply, response in
            response.mirrorResponse = reply.mirrorReply
        } reply: { response in
            response.mirrorResponse.readableBytes == 0 ? nil : Reply.with { $0.mirrorReply = response.mirrorResponse }
        }
    }
}
