import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOCore

/// Commits offsets for many groups, with a limited number of requests in flight. Confined to its event loop.
final class OffsetFiller {
    private static let depth = 32
    private static let pause: TimeAmount = .milliseconds(20)

    private let pipe: RequestPipe
    private let loop: any EventLoop
    private let version: Int16
    private let topic: String
    private let perGroup: Int
    private var left: [String]
    private var inFlight = 0
    private var triesLeft = 10_000
    private let done: EventLoopPromise<Void>
    private var isDone = false

    /// - Parameter groups: the groups, which must all be coordinated by the node of `pipe`.
    /// - Throws: if the server and this client have no OffsetCommit version in common.
    init(
        groups: [String], topic: String, perGroup: Int, pipe: RequestPipe, loop: any EventLoop, done: EventLoopPromise<Void>
    ) throws(KafkaClientError) {
        left = groups.reversed()
        self.topic = topic
        self.perGroup = perGroup
        self.pipe = pipe
        self.loop = loop
        self.done = done
        guard let version = pipe.versions?.highest(OffsetCommitRequest.self, newest: 9) else {
            throw .unsupported(.offsetCommit, at: "\(pipe.address)")
        }
        self.version = version
    }

    func pump() {
        while !isDone, inFlight < Self.depth, let group = left.popLast() { commit(group) }
        if inFlight == 0, left.isEmpty { finish(.success(())) }
    }

    private func commit(_ group: String) {
        var request = OffsetCommitRequest()
        request.groupId = group
        var data = OffsetCommitRequest.OffsetCommitRequestTopic()
        data.name = topic
        for index in 0..<perGroup {
            var partition = OffsetCommitRequest.OffsetCommitRequestPartition()
            partition.partitionIndex = Int32(index)
            partition.committedOffset = 1
            data.partitions.append(partition)
        }
        request.topics = [data]
        inFlight += 1
        pipe.send(request, version: version) { answer in
            self.inFlight -= 1
            switch answer {
            case .failure(let error): self.finish(.failure(error))
            case .success(let response):
                let code = response.topics.lazy.flatMap(\.partitions).map(\.errorCode).first { !$0.isNone } ?? .none
                if code.isNone { return self.pump() }
                self.triesLeft -= 1
                guard code.retriable, self.triesLeft > 0 else {
                    return self.finish(.failure(.refused(code, about: "commit of \(group)", detail: nil)))
                }
                self.left.append(group)
                self.loop.assumeIsolated().scheduleTask(in: Self.pause) { self.pump() }
            }
        }
    }

    private func finish(_ result: Result<Void, KafkaClientError>) {
        guard !isDone else { return }
        isDone = true
        pipe.close()
        switch result {
        case .success: done.succeed()
        case .failure(let error): done.fail(error)
        }
    }
}
