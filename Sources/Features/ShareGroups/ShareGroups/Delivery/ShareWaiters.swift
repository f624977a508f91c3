import DequeModule
import Environment
import KafkaProtocol
import Raft
import ShareDelivery

/// The fetches that wait for the records of one share group in one partition.
struct ShareWaiters {
    struct Entry {
        var claim: ShareClaim
        var position: Int
        /// The last log entry when the fetch arrived.
        var since: LogIndex

        var member: Name { claim.holder.member }
        var isOpen: Bool { claim.allowance != nil }
    }

    /// In the order in which they are served.
    var queue = Deque<Entry>()
    /// The waiters that have not been told yet that there is nothing for them.
    var newcomers: [Entry] = []
    private var purgeAt = 64

    var isEmpty: Bool { queue.isEmpty }

    func open(of member: Name) -> [Entry] { queue.filter { $0.member == member && $0.isOpen } }

    mutating func add(_ waiter: Entry) {
        if queue.count >= purgeAt {
            queue.removeAll { !$0.isOpen }
            newcomers.removeAll { !$0.isOpen }
            purgeAt = 2 * queue.count + 64
        }
        queue.append(waiter)
        newcomers.append(waiter)
    }

    mutating func moveToFront(where isUrgent: (Entry) -> Bool) {
        for index in queue.indices where queue[index].isOpen && isUrgent(queue[index]) { queue.prepend(queue.remove(at: index)) }
    }

    mutating func takeNewcomers(except keeps: (Entry) -> Bool) -> [Entry] {
        let taken = newcomers.filter { !keeps($0) }
        newcomers.removeAll { !keeps($0) }
        return taken
    }
}
