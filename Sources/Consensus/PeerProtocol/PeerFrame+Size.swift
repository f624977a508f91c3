import Raft
package import Replication

extension PeerFrame {
    /// About how many bytes the frame takes on the wire, and no less than its payloads.
    package var byteEstimate: Int {
        var sum = 16
        for message in messages { sum += message.byteEstimate }
        for message in snapshots { sum += message.byteEstimate }
        for note in notes { sum += note.byteEstimate }
        return sum
    }

    /// Splits the frame into frames of at most about `bytesMax`, in order. A single larger message is not split.
    package func parts(bytesMax: Int) -> [PeerFrame] {
        if byteEstimate <= bytesMax { return [self] }
        var parts = [PeerFrame(lane)]
        var bytes = 0
        func place(_ size: Int) {
            if bytes > 0, bytes + size > bytesMax {
                parts.append(PeerFrame(lane))
                bytes = 0
            }
            bytes += size
        }
        for message in messages {
            place(message.byteEstimate)
            parts[parts.count - 1].messages.append(message)
        }
        for message in snapshots {
            place(message.byteEstimate)
            parts[parts.count - 1].snapshots.append(message)
        }
        for note in notes {
            place(note.byteEstimate)
            parts[parts.count - 1].notes.append(note)
        }
        return parts
    }
}

extension PeerFrame.Message {
    fileprivate var byteEstimate: Int {
        guard case .append(let append) = message.kind else { return 80 }
        return append.entries.reduce(96) { $0 + $1.payload.readableBytes + 24 }
    }
}

extension SnapshotMessage {
    fileprivate var byteEstimate: Int {
        switch content {
        case .answer(.head(_, from: _, total: _, let bytes)), .answer(.records(from: _, let bytes)): 256 + bytes.readableBytes
        case .ask, .answer: 80
        }
    }
}

extension PeerNote {
    fileprivate var byteEstimate: Int {
        switch self {
        case .leaders(let leaders): 8 + 20 * leaders.count
        case .forwarded(let packet): packet.messages.reduce(48) { $0 + $1.byteEstimate }
        case .request(_, let bytes), .answer(_, let bytes): 16 + bytes.readableBytes
        }
    }
}
