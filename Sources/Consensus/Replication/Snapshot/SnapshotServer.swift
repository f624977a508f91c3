import Environment
import NIOCore
import Raft

/// Serves the snapshots of one core's replicas to other members. Any member can serve, not only the leader. Confined to its core.
final class SnapshotServer {
    /// The consecutive pieces of records that a member has requested with one number.
    private struct Run {
        var number: UInt64
        /// The records that are not served yet.
        var rest: Range<Int64>
        var piecesOwed = 1
        var isReading = false
    }

    private unowned let core: ReplicationCore
    private var heads: SnapshotHeads
    /// The pieces of all cores wait in the same queue as new entries, so they are smaller with more cores.
    private let pieceBytesMax: Int
    /// At most one for each Raft group and node.
    private var runs: [RaftGroupID: [NodeID: Run]] = [:]
    /// For each Raft group whose head a worker thread is encoding, the newest request of each node.
    private var awaitingHead: [RaftGroupID: [(request: SnapshotMessage, index: LogIndex)]] = [:]
    /// The number of disk reads in progress.
    private var reads = 0

    init(_ core: ReplicationCore) {
        self.core = core
        pieceBytesMax = max(1, 2 * core.limits.snapshots.pieceBytesMax / max(2, core.environment.cores.coreCount))
        heads = SnapshotHeads(core.limits.snapshots)
    }

    func forget(_ group: RaftGroupID) {
        heads.forget(group)
        runs[group] = nil
    }

    func serve(_ request: SnapshotMessage.Request, _ message: SnapshotMessage, at now: Instant) {
        // A confirmation must not wait behind this node's own entries.
        if PeerWindows.isConfirmation(message) { return reply(.gone, to: message, on: .control) }
        guard message.to == core.voter, let replica = core.replicas[message.group] else { return }
        switch request {
        case .echo:
            heads.keep(replica.group, at: now)
            // The response would tell the member that its piece is lost.
            let awaitsHead = awaitingHead[replica.group]?.contains { $0.request.from == message.from } ?? false
            if self[runOf: message]?.isReading != true, !awaitsHead { reply(.gone, to: message) }
        case .nextRecords:
            guard self[runOf: message]?.number == message.number else { return }
            self[runOf: message]?.piecesOwed += 1
            servePiece(to: message, bytesMax: pieceBytesMax)
        case .head(let index): serveHead(of: replica, atLeast: index, to: message, at: now)
        case .headPart(let position, let from):
            reply(heads.part(of: replica.group, at: position, from: from, now: now) ?? .gone, to: message)
        case .records(let from, let upTo):
            guard from >= 0, from < upTo, let bytesMax = core.throttle.admit(message, of: replica, at: now) else { return }
            self[runOf: message] = Run(number: message.number, rest: from..<upTo)
            servePiece(to: message, bytesMax: min(bytesMax, pieceBytesMax))
        }
    }

    private subscript(runOf request: SnapshotMessage) -> Run? {
        get { runs[request.group]?[request.from.node] }
        set {
            runs[request.group, default: [:]][request.from.node] = newValue
            if runs[request.group]?.isEmpty == true { runs[request.group] = nil }
        }
    }

    private func reply(_ response: SnapshotMessage.Answer, to request: SnapshotMessage, on lane: PeerFrame.Lane = .bulk) {
        switch response {
        case .head(_, _, _, let bytes), .records(_, let bytes): core.tally.snapshotBytesSent &+= UInt64(bytes.readableBytes)
        case .gone, .behind: break
        }
        if case .records(_, let bytes) = response { core.throttle.noteServed(bytes.readableBytes, for: request, by: core) }
        let message = SnapshotMessage(
            group: request.group, from: core.voter, to: request.from, number: request.number, content: .answer(response))
        core.outbound.add(message, on: lane)
    }

    private func serveHead(of replica: Replica, atLeast index: LogIndex, to request: SnapshotMessage, at now: Instant) {
        let group = replica.group
        if let known = heads.firstPart(of: group, atLeast: index, now: now) { return reply(known, to: request) }
        if let waiting = awaitingHead[group] {
            awaitingHead[group] = waiting.filter { $0.request.from != request.from } + [(request, index)]
            return
        }
        // An empty log has no snapshot to serve: members learn the membership only from committed entries.
        guard let mark = replica.raft.mark(at: replica.raft.applied), mark.index >= max(index, LogIndex.zero.next), heads.makePlace()
        else { return reply(.behind, to: request) }
        awaitingHead[group] = [(request, index)]
        guard let encode = replica.machine.captureSnapshot() else {
            return finishHead(replica.machine.snapshot(at: mark), of: replica, at: mark, now: now)
        }
        replica.runOnWorker(encode) { [unowned self] in finishHead($0, of: replica, at: mark, now: core.environment.clock.now) }
    }

    private func finishHead(_ head: ByteBuffer, of replica: Replica, at mark: SnapshotMark, now: Instant) {
        let group = replica.group
        if core.replicas[group] === replica, heads.makePlace() { heads.insert(head, of: group, at: mark, now: now) }
        for (request, index) in awaitingHead.removeValue(forKey: group) ?? [] {
            reply(heads.firstPart(of: group, atLeast: index, now: now) ?? .behind, to: request)
        }
    }

    /// Serves the run's next piece, if one is owed. A piece begins where the last one ended, so a run reads one at a time.
    private func servePiece(to request: SnapshotMessage, bytesMax: Int) {
        guard let run = self[runOf: request], run.piecesOwed > 0, !run.isReading, let replica = core.replicas[request.group] else { return }
        switch replica.machine.snapshotRecords(run.rest, bytesMax: bytesMax) {
        case .bytes(let bytes): finishPiece(.records(from: run.rest.lowerBound, bytes: bytes), to: request)
        case .gone: finishPiece(.gone, to: request)
        case .behind: finishPiece(.behind, to: request)
        case .read(let read):
            guard reads < max(1, core.limits.snapshots.readsMax) else { return }
            reads += 1
            self[runOf: request]?.isReading = true
            let inbox = core.inbox
            let environment = core.environment
            environment.readLane.run {
                do throws(DiskError) {
                    let bytes = try read()
                    inbox.post { $0.snapshotServer.finishRead(.records(from: run.rest.lowerBound, bytes: bytes), to: request) }
                } catch {
                    environment.log(.error, "Raft group \(request.group): cannot read records for a snapshot: \(error)")
                    inbox.post { $0.snapshotServer.finishRead(.behind, to: request) }
                }
            }
        }
    }

    private func finishRead(_ response: SnapshotMessage.Answer, to request: SnapshotMessage) {
        reads -= 1
        finishPiece(response, to: request)
    }

    private func finishPiece(_ response: SnapshotMessage.Answer, to request: SnapshotMessage) {
        reply(response, to: request)
        guard let run = self[runOf: request], run.number == request.number else { return }
        self[runOf: request] = nil
        guard case .records(_, let bytes) = response, let end = core.replicas[request.group]?.machine.endOffset(ofSnapshotPiece: bytes),
            end > run.rest.lowerBound, end < run.rest.upperBound
        else { return }
        self[runOf: request] = Run(
            number: run.number, rest: end..<run.rest.upperBound, piecesOwed: min(run.piecesOwed - 1, SnapshotRequests.piecesMax))
        servePiece(to: request, bytesMax: pieceBytesMax)
    }
}
