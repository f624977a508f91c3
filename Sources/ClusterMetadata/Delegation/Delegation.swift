import DequeModule
import Environment
import NIOCore
import Raft

/// Operations on the metadata that a node carries out which does not lead it: clients may ask any node.
///
/// The node decides on its own image, and sends the commands to the leader together with the version they were decided on. The leader takes them only if
/// nothing came in between. Whether it did, and whether they were committed, shows in the log, which this node gets anyway: what stands next after that
/// version is the first of these commands or something else. So a question may be lost, repeated or asked of two leaders, and the outcome is still known
/// and happens once.
///
/// One operation at a time: two equal commands of this node could else be taken for each other.
struct Delegation {
    /// An operation, whatever its value.
    struct Operation {
        /// Decides on an image; called again when that turns out to be too old.
        var decide: (MetadataImage) -> [MetadataCommand]
        var done: (Result<Void, MetadataError>) -> Void
        var deadline: Instant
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
        /// How many of the commands stand in the log.
        var seen = 0
        /// Of the newest question; answers to others are ignored.
        var number: UInt64 = 0
        var askedAt: Instant?
        var askedOf: NodeID?
        /// Nothing is to be changed; this version was the newest when it was asked.
        var confirmed: UInt64?
    }

    private var waiting = Deque<Operation>()
    /// Their askers are told by whoever owns this, not from within: they may have more to ask.
    private var finished: [(operation: Operation, result: Result<Void, MetadataError>)] = []
    private var attempt: Attempt?
    private var nextNumber: UInt64 = 1

    /// A question without an answer is asked again after this.
    private static let patience: Duration = .milliseconds(250)

    var isEmpty: Bool { waiting.isEmpty && finished.isEmpty }

    mutating func add(_ operation: Operation) { waiting.append(operation) }

    /// All that wait, for a node that has come to lead: nothing that was asked of another leader and is not in the log will ever be. What is there has
    /// happened, and must not be decided once more.
    mutating func takeAll() -> [Operation] {
        if let attempt, attempt.seen > 0 { finish(attempt.seen == attempt.commands.count ? .success(()) : .failure(.outcomeUnknown)) }
        attempt = nil
        defer { waiting = [] }
        return Array(waiting)
    }

    /// Those whose outcome is known.
    mutating func takeFinished() -> [(operation: Operation, result: Result<Void, MetadataError>)] {
        defer { finished = [] }
        return finished
    }

    // MARK: - The log

    /// An entry of the log is about to be applied to the image of this version.
    mutating func sees(_ payload: ByteBuffer, at version: UInt64) {
        guard let attempt, version == attempt.version + UInt64(attempt.seen), attempt.seen < attempt.commands.count else { return }
        if payload == attempt.commands[attempt.seen] {
            self.attempt?.seen += 1
        } else if attempt.seen == 0 {
            // Somebody else came first: it is decided anew.
            self.attempt = nil
        } else {
            // A leader fell in the midst of it.
            finish(.failure(.outcomeUnknown))
        }
    }

    /// The image was replaced as a whole: what led to it is not known.
    mutating func jumped() {
        guard let attempt else { return }
        if attempt.commands.isEmpty { self.attempt = nil } else { finish(.failure(.outcomeUnknown)) }
    }

    // MARK: - Step by step

    /// Does what can be done now.
    /// - Returns: what is to be asked.
    mutating func proceed(_ image: MetadataImage, leader: NodeID?, at now: Instant) -> Message? {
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
            if operation.deadline <= now {
                let isOpen = attempt.map { !$0.commands.isEmpty && $0.askedAt != nil } ?? false
                finish(.failure(isOpen ? .outcomeUnknown : .notController(leader: leader)))
                continue
            }
            guard let leader else { return nil }
            return ask(operation, image, leader, at: now)
        }
        return nil
    }

    private mutating func ask(_ operation: Operation, _ image: MetadataImage, _ leader: NodeID, at now: Instant) -> Message? {
        var attempt =
            self.attempt
            ?? Attempt(version: image.version, commands: operation.decide(image).map { $0.encoded(at: image.featureLevel) })
        defer { self.attempt = attempt }
        if let asked = attempt.askedAt, attempt.askedOf == leader, now - asked < Self.patience { return nil }
        guard attempt.seen == 0, attempt.confirmed == nil else { return nil }
        attempt.askedAt = now
        attempt.askedOf = leader
        attempt.number = nextNumber
        nextNumber += 1
        let request =
            attempt.commands.isEmpty ? .confirm : ControllerRequest.propose(version: attempt.version, commands: attempt.commands)
        return Message(to: leader, number: attempt.number, request: request)
    }

    /// When there is something to do though nothing comes.
    func due(at now: Instant) -> Instant? {
        guard let operation = waiting.first else { return nil }
        // What was asked too long ago waits for a leader, or for the log.
        let again = (attempt?.askedAt ?? now) + Self.patience
        return min(operation.deadline, again > now ? again : now + Self.patience)
    }

    mutating func answered(_ number: UInt64, _ outcome: ControllerResponse.Outcome, version: UInt64) {
        guard let attempt, attempt.number == number, attempt.seen == 0 else { return }
        switch outcome {
        // Commands that were not taken show in the log as others in their place.
        case .stands: if attempt.commands.isEmpty { self.attempt?.confirmed = version }
        // Asked again when another leads, or after a while.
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
