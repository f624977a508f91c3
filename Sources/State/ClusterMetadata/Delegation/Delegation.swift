import DequeModule
import Environment
import NIOCore
import Raft

/// Runs metadata operations on a node that is not the controller, because clients may send them to any node.
///
/// The node decides on its own image, and sends the commands to the controller with that image's version. The controller accepts them only
/// if the version is still current. The node learns the result from the replicated log: the entry after that version is either its first
/// command or something else. A request may therefore be lost, repeated or sent to two leaders, and the operation still takes effect at
/// most once, with a known result.
///
/// Operations run one at a time. Otherwise two equal commands from this node could be confused.
struct Delegation {
    /// An operation with its result type erased.
    struct Operation {
        /// Computes the commands from an image. Called again if that image turns out to be stale.
        var decide: (MetadataImage) -> [MetadataCommand]
        var done: (Result<Void, MetadataError>) -> Void
        var deadline: Instant
        /// The end of a client's own timeout. It extends `deadline`, while this node hears a majority of the voters.
        var clientDeadline: Instant?

        func hasExpired(at now: Instant, canElect: Bool) -> Bool { deadline <= now && (!canElect || clientDeadline ?? deadline <= now) }
    }

    /// A request to be sent.
    struct Message {
        var to: NodeID
        var number: UInt64
        var request: ControllerRequest
    }

    private struct Attempt {
        var version: UInt64
        var commands: [ByteBuffer]
        /// How many of the commands have appeared in the log.
        var seen = 0
        /// The numbers of the first and the latest request.
        var numbers: ClosedRange<UInt64>?
        var requestedAt: Instant?
        var askedOf: NodeID?
        /// For an operation without commands: the version that the controller confirmed as the latest.
        var confirmed: UInt64?
    }

    private var waiting = Deque<Operation>()
    /// The owner calls their completion handlers. Calling them here would be reentrant, because a handler may add operations.
    private var finished: [(operation: Operation, result: Result<Void, MetadataError>)] = []
    private var attempt: Attempt?
    private var nextSweep = Instant.origin
    private var nextNumber: UInt64 = 1

    /// The retry interval for a request without a response, besides the round trip.
    static let patience: Duration = .milliseconds(250)
    /// To the controller. A rejection counts only if it arrives before the request is repeated.
    var roundTrip = Duration.zero

    var isEmpty: Bool { waiting.isEmpty && finished.isEmpty }

    mutating func add(_ operation: Operation) { waiting.append(operation) }

    /// Removes the waiting operations when this node becomes the controller. Commands sent to an earlier leader that are not in the log now
    /// never will be. An operation with commands in the log is finished instead, so that it does not run twice.
    mutating func takeAll() -> [Operation] {
        if let attempt, attempt.seen > 0 { finish(attempt.seen == attempt.commands.count ? .success(()) : .failure(.outcomeUnknown)) }
        attempt = nil
        defer { waiting = [] }
        return Array(waiting)
    }

    /// Removes and returns the finished operations.
    mutating func takeFinished() -> [(operation: Operation, result: Result<Void, MetadataError>)] {
        defer { finished = [] }
        return finished
    }

    // MARK: - The log

    /// Call before a log entry is applied to the image that has `version`.
    mutating func sees(_ payload: ByteBuffer, at version: UInt64) {
        guard let attempt, version == attempt.version + UInt64(attempt.seen), attempt.seen < attempt.commands.count else { return }
        if payload == attempt.commands[attempt.seen] {
            self.attempt?.seen += 1
        } else if attempt.seen == 0 {
            // Another change was committed first, so decide again.
            self.attempt = nil
        } else {
            // The leader failed after only some of the commands were committed.
            finish(.failure(.outcomeUnknown))
        }
    }

    /// Call when the whole image is replaced. The entries that led to it are unknown.
    mutating func jumped() {
        guard let attempt else { return }
        if attempt.commands.isEmpty { self.attempt = nil } else { finish(.failure(.outcomeUnknown)) }
    }

    // MARK: - Step by step

    /// Finishes the operations that are done or have timed out, and advances the next one.
    /// - Returns: the request to send, if any.
    mutating func proceed(_ image: MetadataImage, leader: NodeID?, canElect: Bool = true, at now: Instant) -> Message? {
        if now >= nextSweep { expireQueued(leader: leader, canElect: canElect, at: now) }
        while let operation = waiting.first {
            if let attempt {
                if !attempt.commands.isEmpty, attempt.seen == attempt.commands.count {
                    finish(.success(()))
                    continue
                }
                if let confirmed = attempt.confirmed, image.version >= confirmed {
                    if image.version == attempt.version { finish(.success(())) } else { self.attempt = nil }
                    continue
                }
            }
            if operation.hasExpired(at: now, canElect: canElect) {
                let isOpen = attempt.map { !$0.commands.isEmpty && $0.requestedAt != nil } ?? false
                finish(.failure(isOpen ? .outcomeUnknown : .notController(leader: leader)))
                continue
            }
            guard let leader else { return nil }
            return ask(operation, image, leader, at: now)
        }
        return nil
    }

    /// An operation with a long timeout must not keep those after it beyond theirs.
    private mutating func expireQueued(leader: NodeID?, canElect: Bool, at now: Instant) {
        nextSweep = now + Self.patience
        guard let first = waiting.popFirst() else { return }
        for operation in waiting where operation.hasExpired(at: now, canElect: canElect) {
            finished.append((operation, .failure(.notController(leader: leader))))
        }
        waiting.removeAll { $0.hasExpired(at: now, canElect: canElect) }
        waiting.prepend(first)
    }

    private mutating func ask(_ operation: Operation, _ image: MetadataImage, _ leader: NodeID, at now: Instant) -> Message? {
        var attempt =
            self.attempt
            ?? Attempt(version: image.version, commands: operation.decide(image).map { $0.encoded(at: image.featureLevel) })
        defer { self.attempt = attempt }
        if let asked = attempt.requestedAt, attempt.askedOf == leader, now - asked < Self.patience + roundTrip { return nil }
        guard attempt.seen == 0, attempt.confirmed == nil else { return nil }
        attempt.requestedAt = now
        attempt.askedOf = leader
        let number = nextNumber
        attempt.numbers = (attempt.numbers?.lowerBound ?? number)...number
        nextNumber += 1
        let request =
            attempt.commands.isEmpty ? .confirm : ControllerRequest.propose(version: attempt.version, commands: attempt.commands)
        return Message(to: leader, number: number, request: request)
    }

    /// The time of the next retry or deadline; nil if no operation is waiting.
    func due(at now: Instant) -> Instant? {
        guard let operation = waiting.first else { return nil }
        // If the retry time has passed, the operation is waiting for a leader or for the log.
        let again = (attempt?.requestedAt ?? now) + Self.patience + roundTrip
        return min(operation.deadline > now ? operation.deadline : .distantFuture, again > now ? again : now + Self.patience)
    }

    mutating func answered(_ number: UInt64, _ outcome: ControllerResponse.Outcome, version: UInt64) {
        guard let attempt, let numbers = attempt.numbers, numbers.contains(number), attempt.seen == 0 else { return }
        // A late confirmation counts. A late rejection does not, because a repeated request may still be accepted.
        guard outcome == .stands || number == numbers.upperBound else { return }
        switch outcome {
        // For an operation with commands, the log shows whether they were accepted.
        case .stands: if attempt.commands.isEmpty { self.attempt?.confirmed = attempt.confirmed ?? version }
        // Retried when the leader changes, or after the retry interval.
        case .notController: break
        case .diskFull: finish(.failure(.refused(.diskFull)))
        case .overloaded: finish(.failure(.refused(.raft(.uncommittedBytesLimit))))
        case .unreadable: finish(.failure(.notController(leader: nil)))
        }
    }

    private mutating func finish(_ result: Result<Void, MetadataError>) {
        attempt = nil
        if let operation = waiting.popFirst() { finished.append((operation, result)) }
    }
}
