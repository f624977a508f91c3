public import Environment
import Gateway
import NIOCore
public import Replication

// What comes from other nodes. Any thread.

extension Node {
    /// A frame from a peer: each of its messages goes to the core that drives its group, in order.
    public func receive(_ frame: PeerFrame, from peer: NodeID) {
        if nodes.heard(peer, at: environment.clock.now) { came(peer) }
        if !frame.messages.isEmpty || !frame.snapshots.isEmpty { spread(frame, from: peer) }
        for note in frame.notes { take(note, from: peer) }
    }

    private func spread(_ frame: PeerFrame, from peer: NodeID) {
        // What a member said that has gone with its disk counts no more: who followed it again would wait for it for ever, since its node lives.
        let sender = met.withLock { $0[peer] }
        var parts: [PeerFrame] = Array(repeating: PeerFrame(frame.lane), count: replicationInboxes.count)
        for message in frame.messages where sender == nil || message.message.from == sender {
            parts[gateway.owner(of: message.group)].messages.append(message)
        }
        for message in frame.snapshots { parts[gateway.owner(of: message.group)].snapshots.append(message) }
        for (core, part) in parts.enumerated() where !part.messages.isEmpty || !part.snapshots.isEmpty {
            replicationInboxes[core].post { $0.receive(part) }
        }
    }

    private func take(_ note: PeerNote, from peer: NodeID) {
        switch note {
        case .leaders(let leaders):
            for note in leaders { gateway.leaders.announce(note.group, LeaderTable.Leader(node: note.leader, term: note.term)) }
        case .request(let number, let question): take(question, number: number, from: peer)
        case .answer(let number, let answer):
            if let awaits = questions.close(number) { return awaits(answer) }
            // One that nobody waits for any more.
            guard number < PeerRequests.first else { return }
            inboxes[home].post { core in core.gateway.controller?.answered(number, answer) }
        }
    }

    private func take(_ question: ByteBuffer, number: UInt64, from peer: NodeID) {
        switch PeerRequestKind(of: question) {
        case .logEnds: tellLogEnds(question, number: number, to: peer)
        case .recordTimes: tellTimes(question, number: number, to: peer)
        case .memberReport, .refound, .led: members.asked(question, number: number, by: peer)
        case .addresses: addresses.asked(question, number: number, by: peer)
        case .endpoints: questions.answer(number, of: peer, EndpointCoding.response(configuration.endpoints))
        case .sync: hearSync(question, from: peer)
        case .repair: RepairLink.respond(to: question, number: number, of: peer, on: self)
        case .disk: inboxes[home].post { $0.diskWatch?.hear(question, from: peer) }
        case .cleaned: hearCleaned(question, from: peer)
        case .clientTraces: tellTraces(question, number: number, to: peer)
        case .leave: take(leave: question, number: number, from: peer)
        case .endTransaction: take(end: question, number: number, from: peer)
        case .joinTransaction: take(join: question, number: number, from: peer)
        case .openTransaction: tellOpenTransaction(question, number: number, to: peer)
        case nil:
            inboxes[home].post { [peers] core in
                core.gateway.controller?.asked(question) { peers.send(PeerFrame(notes: [.answer(number: number, $0)]), to: peer) }
            }
        }
    }

    /// The connection to a peer has ended.
    public func disconnected(from peer: NodeID) {
        if nodes.lose(peer) { lost(peer) }
    }

    /// An attempt to connect to a node has failed.
    /// - Parameter isRefused: its machine says that its process has ended.
    public func unreachable(_ peer: NodeID, isRefused: Bool) {
        guard nodes.note(peer, isRefused: isRefused) else { return }
        for inbox in replicationInboxes { inbox.post { $0.presenceChanged() } }
    }

    /// Has the leaders of a node count or not, as it is heard from now. The end of its last life and the begin of the next are told by two threads: what each of
    /// them knew when it began might be written in the wrong order, and hold for good.
    private func noteStanding(of peer: NodeID) {
        standing.withLock { _ in gateway.leaders.note(peer, isLost: nodes.isLost(peer)) }
    }

    private func came(_ peer: NodeID) {
        noteStanding(of: peer)
        environment.log(.info, "node \(peer) is reachable")
        for inbox in replicationInboxes { inbox.post { $0.peerCame(peer) } }
    }

    /// A peer is not heard from any more.
    func lost(_ peer: NodeID) {
        elections.begin(peer)
        noteStanding(of: peer)
        environment.log(.warning, "node \(peer) is unresponsive: the Raft groups that it led elect new leaders")
        for inbox in replicationInboxes { inbox.post { $0.peerLost(peer) } }
        questions.lost(peer)
    }

    /// The core of what a node has once: it drives the metadata, and watches the peers.
    var home: Int { gateway.owner(of: .metadata) }
}
