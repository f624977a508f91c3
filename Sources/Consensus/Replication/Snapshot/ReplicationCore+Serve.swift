import Environment
import NIOCore
import Raft

// Serves snapshots to other members. Any member can serve, not only the leader. It keeps no state about a fetch except the cached head.

extension ReplicationCore {
    func receive(_ message: SnapshotMessage, at now: Instant) {
        guard message.to == voter, let replica = replicas[message.group] else { return }
        switch message.content {
        case .answer(let response): receive(response, message, for: replica, at: now)
        case .ask(let request):
            switch request {
            case .head(let index): reply(head(of: replica, atLeast: index, at: now), to: message)
            case .headPart(let position, let from):
                let part = heads.part(of: replica.group, at: position, from: from, now: now)
                reply(part ?? .gone, to: message)
            case .records(let from, let upTo): serveRecords(from, upTo, of: replica, to: message)
            }
        }
    }

    func sendSnapshotMessage(_ content: SnapshotMessage.Content, number: UInt64, of group: RaftGroupID, to receiver: VoterID) {
        outbound.add(SnapshotMessage(group: group, from: voter, to: receiver, number: number, content: content))
    }

    private func reply(_ response: SnapshotMessage.Answer, to request: SnapshotMessage) {
        switch response {
        case .head(_, _, _, let bytes), .records(_, let bytes): tally.snapshotBytesSent &+= UInt64(bytes.readableBytes)
        case .gone, .behind: break
        }
        if case .records(_, let bytes) = response { throttle.noteServed(bytes.readableBytes, for: request, by: self) }
        sendSnapshotMessage(.answer(response), number: request.number, of: request.group, to: request.from)
    }

    private func head(of replica: Replica, atLeast index: LogIndex, at now: Instant) -> SnapshotMessage.Answer {
        if let known = heads.firstPart(of: replica.group, atLeast: index, now: now) { return known }
        // An empty log has no snapshot to serve: members learn the membership only from committed entries.
        guard let mark = replica.raft.mark(at: replica.raft.applied), mark.index >= max(index, LogIndex.zero.next), heads.makePlace()
        else { return .behind }
        heads.insert(replica.machine.snapshot(at: mark), of: replica.group, at: mark, now: now)
        return heads.firstPart(of: replica.group, atLeast: index, now: now) ?? .behind
    }

    private func serveRecords(_ from: Int64, _ upTo: Int64, of replica: Replica, to request: SnapshotMessage) {
        guard from >= 0, from < upTo, let bytesMax = throttle.admit(request, of: replica, at: environment.clock.now) else { return }
        switch replica.machine.snapshotRecords(from..<upTo, bytesMax: bytesMax) {
        case .bytes(let bytes): reply(.records(from: from, bytes: bytes), to: request)
        case .gone: reply(.gone, to: request)
        case .behind: reply(.behind, to: request)
        case .read(let read):
            guard snapshotReads < max(1, limits.snapshots.readsMax) else { return }
            snapshotReads += 1
            let inbox = inbox
            let environment = environment
            environment.readLane.run {
                do throws(DiskError) {
                    let bytes = try read()
                    inbox.post { $0.finishRead(.records(from: from, bytes: bytes), to: request) }
                } catch {
                    environment.log(.error, "Raft group \(request.group): cannot read records for a snapshot: \(error)")
                    inbox.post { $0.finishRead(.behind, to: request) }
                }
            }
        }
    }

    private func finishRead(_ response: SnapshotMessage.Answer, to request: SnapshotMessage) {
        snapshotReads -= 1
        reply(response, to: request)
    }
}
