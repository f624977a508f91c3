import NIOCore
import Platform

/// Tracks the open admin connections, and chooses which to evict at the limit. Confined to the admin loop.
struct AdminSlots {
    /// In eviction order.
    enum Activity: Comparable {
        /// The node waits for the client: for a TLS handshake, for a request, or to read a response.
        case waiting
        /// The client waits for the node.
        case working
        /// A live page of the console. `AdminLimits.streamsMax` leaves room for other connections.
        case streaming
    }

    private struct Slot {
        var channel: any Channel
        var address: String
        var activity = Activity.waiting
        /// Higher for a more recent change of activity.
        var serial: UInt64
        var bytes = 0
    }

    private var slots: [ObjectIdentifier: Slot] = [:]
    private var serial: UInt64 = 0
    private var heldBytes = 0

    var count: Int { slots.count }
    var channels: [any Channel] { slots.values.map(\.channel) }

    mutating func add(_ channel: any Channel) {
        serial += 1
        slots[ObjectIdentifier(channel)] = Slot(channel: channel, address: channel.remoteAddress?.unmapped.ipAddress ?? "", serial: serial)
    }

    mutating func remove(_ channel: any Channel) { heldBytes -= slots.removeValue(forKey: ObjectIdentifier(channel))?.bytes ?? 0 }

    /// Notes how much a connection now holds.
    /// - Returns: the other connections that must be closed to stay within the limit.
    mutating func hold(_ bytes: Int, for channel: any Channel, within limit: Int) -> [any Channel] {
        guard let index = slots.index(forKey: ObjectIdentifier(channel)) else { return [] }
        heldBytes += bytes - slots.values[index].bytes
        slots.values[index].bytes = bytes
        var evicted: [any Channel] = []
        while heldBytes > max(limit, bytes), let largest = slots.values.filter({ $0.channel !== channel }).max(by: { $0.bytes < $1.bytes })
        {
            remove(largest.channel)
            evicted.append(largest.channel)
        }
        return evicted
    }

    mutating func note(_ activity: Activity, of channel: any Channel) {
        serial += 1
        slots[ObjectIdentifier(channel)]?.activity = activity
        slots[ObjectIdentifier(channel)]?.serial = serial
    }

    /// Removes the connection that has been inactive longest, among those of the address that has the most. A client that opens many
    /// connections therefore displaces its own, and not a probe that has yet to send its request.
    mutating func evict() -> (channel: any Channel, address: String)? {
        let others = slots.values.filter { $0.activity != .streaming }
        let candidates = others.isEmpty ? Array(slots.values) : others
        let counts = Dictionary(candidates.map { ($0.address, 1) }, uniquingKeysWith: +)
        func rank(_ slot: Slot) -> (Int, Activity, UInt64) { (-counts[slot.address, default: 0], slot.activity, slot.serial) }
        guard let slot = candidates.min(by: { rank($0) < rank($1) }) else { return nil }
        remove(slot.channel)
        return (slot.channel, slot.address)
    }
}

/// Closes an evicted connection. It is the first handler of the pipeline, because a close through TLS would wait for the client.
final class AdminEviction: ChannelInboundHandler {
    typealias InboundIn = NIOAny

    struct Event: Sendable {}

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is Event { context.close(promise: nil) } else { context.fireUserInboundEventTriggered(event) }
    }
}
