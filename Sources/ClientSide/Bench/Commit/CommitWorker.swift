import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOCore

/// One committer. It commits for a group without members, and increments the offsets with each commit. Confined to its event loop.
final class CommitWorker {
    private static let pause: TimeAmount = .milliseconds(20)

    private let options: CommitOptions
    private let group: String
    private let pipe: RequestPipe
    private let loop: any EventLoop
    private let version: Int16
    private let share: Int
    private var taken = 0
    private var inFlight = 0
    /// Requests to retry.
    private var again: [OffsetCommitRequest] = []
    private let deadlineAfterLastResponse: TimeAmount
    private var lastResponse = NIODeadline.now()
    private var result = CommitResult()
    private let done: EventLoopPromise<CommitResult>
    private var isDone = false

    /// - Parameter share: the number of commits to send.
    /// - Throws: if the server and this client have no OffsetCommit version in common.
    init(
        _ options: CommitOptions, group: String, share: Int, pipe: RequestPipe, loop: any EventLoop, done: EventLoopPromise<CommitResult>
    ) throws(KafkaClientError) {
        self.options = options
        self.group = group
        self.share = share
        self.pipe = pipe
        self.loop = loop
        self.done = done
        // v10 and later identify topics only by id.
        guard let version = pipe.versions?.highest(OffsetCommitRequest.self, newest: 9) else {
            throw .unsupported(.offsetCommit, at: "\(pipe.address)")
        }
        self.version = version
        deadlineAfterLastResponse = TimeAmount(options.client.retryTimeout)
    }

    func start() { pump() }

    private func pump() {
        guard !isDone else { return }
        while inFlight < options.depth {
            if let request = again.popLast() {
                result.retries += 1
                send(request)
            } else if taken < share {
                taken += 1
                send(next())
            } else {
                break
            }
        }
        if inFlight == 0, again.isEmpty, taken == share { finish() }
    }

    private func next() -> OffsetCommitRequest {
        var request = OffsetCommitRequest()
        request.groupId = group
        var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
        topic.name = options.topic
        for index in 0..<options.offsetsPerCommit {
            var partition = OffsetCommitRequest.OffsetCommitRequestPartition()
            partition.partitionIndex = Int32((taken + index) % Int(options.partitions))
            partition.committedOffset = Int64(taken)
            topic.partitions.append(partition)
        }
        request.topics = [topic]
        return request
    }

    private func send(_ request: OffsetCommitRequest) {
        inFlight += 1
        let sent = NIODeadline.now()
        pipe.send(request, version: version) { response in
            self.inFlight -= 1
            let now = NIODeadline.now()
            self.answered(response, request, (now - sent).nanoseconds, at: now)
        }
    }

    private func answered(
        _ answer: Result<OffsetCommitResponse, KafkaClientError>, _ request: OffsetCommitRequest, _ nanoseconds: Int64, at now: NIODeadline
    ) {
        switch answer {
        case .failure(let error): return giveUp(error.description)
        case .success(let response):
            let code = response.topics.lazy.flatMap(\.partitions).map(\.errorCode).first { !$0.isNone } ?? .none
            if code.isNone {
                lastResponse = now
                result.commits += 1
                result.latencies.record(nanoseconds: nanoseconds)
                return pump()
            }
            result.firstError = result.firstError ?? "\(code.name): \(code.message)"
            guard code.retriable, now - lastResponse < deadlineAfterLastResponse else {
                result.failed += 1
                return pump()
            }
            again.append(request)
            loop.assumeIsolated().scheduleTask(in: Self.pause) { self.pump() }
        }
    }

    private func giveUp(_ why: String) {
        guard !isDone else { return }
        result.firstError = result.firstError ?? why
        result.failed = share - result.commits
        finish()
    }

    private func finish() {
        guard !isDone else { return }
        isDone = true
        pipe.close()
        done.succeed(result)
    }
}
