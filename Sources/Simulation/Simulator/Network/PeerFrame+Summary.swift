import Replication

extension PeerFrame {
    func traceLine(at time: Int64, from: Int, to: Int) -> Trace.Line {
        guard snapshots.isEmpty, notes.isEmpty else { return .text("\(time) frame \(from) to \(to): \(summary)") }
        return .frame(at: time, from: from, to: to, messages: messages.count)
    }

    var summary: String {
        let raft = messages.isEmpty ? nil : "\(messages.count)"
        let pieces = snapshots.map { "group \($0.group) \($0.content.summary)" }
        return ([raft].compactMap { $0 } + pieces + notes.map(\.summary)).joined(separator: ", ")
    }
}

extension PeerNote {
    fileprivate var summary: String {
        switch self {
        case .leaders(let leaders): "leaders of \(leaders.count) groups"
        case .forwarded(let packet): "\(packet.messages.count) forwarded messages from \(packet.first), \(packet.signal)"
        case .request(let number, let bytes): "question \(number), \(bytes.readableBytes) bytes"
        case .answer(let number, let bytes): "answer \(number), \(bytes.readableBytes) bytes"
        }
    }
}

extension SnapshotMessage.Content {
    fileprivate var summary: String {
        switch self {
        case .ask(.head(let index)): "asks for a head from \(index)"
        case .ask(.headPart(let position, let from)): "asks for \(position) from byte \(from)"
        case .ask(.records(let from, let upTo)): "asks for records \(from)..<\(upTo)"
        case .answer(.head(let mark, let from, let total, let bytes)):
            "head \(mark.position), \(bytes.readableBytes) bytes from \(from) of \(total)"
        case .answer(.records(let from, let bytes)): "\(bytes.readableBytes) bytes of records from \(from)"
        case .answer(.gone): "gone"
        case .answer(.behind): "not yet"
        }
    }
}
