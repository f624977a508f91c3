import Environment
import Replication

/// The state machine for the connections to one peer: at most one control and one bulk connection. ``PeerHub`` performs its actions.
///
/// Both nodes dial while there is no control connection. They connect as long as either can reach the other, and reconnect immediately
/// after a restart. If this yields two control connections, the node with the lower id chooses the first, and chooses another when that one
/// ends. The node that dialled the chosen connection also dials the bulk connection, and redials it after a failure. When the control
/// connection ends, the bulk connection is closed too.
struct Pairing {
    enum Action: Hashable {
        case dial(PeerFrame.Lane, link: UInt64)
        /// Call ``Pairing/due(_:)`` after this time.
        case pause(PeerFrame.Lane, Duration)
        /// The connection is in use from now on.
        case open(Int, PeerFrame.Lane)
        case close(Int)
        /// Send a message on the connection. If the peer has lost it, the peer's kernel resets it immediately.
        case probe(Int)
        /// The control and the bulk connection are both open.
        case joined
        /// The control connection has ended.
        case parted
    }

    /// A control connection that has completed its handshake.
    private struct Control {
        var id: Int
        var link: UInt64
        /// Whether this node dialled it.
        var isDialled: Bool
    }

    /// Whether this node chooses which control connection is used.
    let choosesHere: Bool
    /// Whether the peer's address is known.
    private(set) var isDialling = false
    private(set) var actions: [Action] = []
    private var control: Control?
    private var bulk: Int?
    /// Connections that have completed the handshake but are not chosen: at most one dialled by each node.
    private var candidates: [Control] = []
    private var controlDial: Redial
    private var bulkDial: Redial
    private var random: SeededRandom

    init(choosesHere: Bool, limits: PeerLimits, random: SeededRandom) {
        self.choosesHere = choosesHere
        self.random = random
        controlDial = Redial(limits)
        bulkDial = Redial(limits)
    }

    /// There is no connection and no candidate, and this node does not dial the peer.
    var isIdle: Bool { control == nil && candidates.isEmpty && !isDialling }

    /// Returns the pending actions, and clears them.
    mutating func takeActions() -> [Action] {
        defer { actions = [] }
        return actions
    }

    /// Starts or stops dialling, depending on whether the peer's address is known.
    mutating func setDialling(_ isDialling: Bool) {
        self.isDialling = isDialling
        dial()
    }

    /// Called when the backoff before the next attempt has elapsed.
    mutating func due(_ lane: PeerFrame.Lane) {
        if lane == .control { controlDial.due() } else { bulkDial.due() }
        dial()
    }

    /// Called when a connection attempt ends before the peer's handshake.
    mutating func failed(_ lane: PeerFrame.Lane) {
        let pause = lane == .control ? controlDial.failed(using: &random) : bulkDial.failed(using: &random)
        actions.append(.pause(lane, pause))
    }

    /// Called when a connection has completed its handshake.
    mutating func greeted(_ id: Int, _ lane: PeerFrame.Lane, link: UInt64, isDialled: Bool, at now: Instant) {
        let connection = Control(id: id, link: link, isDialled: isDialled)
        switch lane {
        case .control:
            if isDialled { controlDial.succeeded() }
            // A connection that this node dialled is redundant if another was chosen meanwhile. Keep one that the peer dialled: the peer
            // may have lost the current connection.
            if isDialled, control != nil { return actions.append(.close(id)) }
            if let old = candidates.firstIndex(where: { $0.isDialled == isDialled }) {
                actions.append(.close(candidates.remove(at: old).id))
            }
            candidates.append(connection)
            guard choosesHere else { return }
            if let control { actions.append(.probe(control.id)) } else { choose(connection, at: now) }
        case .bulk:
            if isDialled { bulkDial.succeeded() }
            // The bulk connection can arrive before the `chosen` message on its control connection.
            if !choosesHere, let chosen = candidates.first(where: { $0.link == link }) { choose(chosen, at: now) }
            guard control?.link == link else {
                actions.append(.close(id))
                return dial()
            }
            if let bulk { actions.append(.close(bulk)) }
            bulk = id
            bulkDial.began(at: now)
            actions += [.open(id, .bulk), .joined]
        }
    }

    /// Called when the peer has chosen a control connection.
    mutating func chosen(_ id: Int, at now: Instant) {
        if let chosen = candidates.first(where: { $0.id == id }) { choose(chosen, at: now) }
    }

    /// Called when a connection ends after its handshake.
    mutating func ended(_ id: Int, at now: Instant) {
        if control?.id == id {
            part()
            if let pause = controlDial.ended(at: now, using: &random) { actions.append(.pause(.control, pause)) }
            if choosesHere, let next = candidates.last { choose(next, at: now) }
        } else if bulk == id {
            bulk = nil
            if let pause = bulkDial.ended(at: now, using: &random) { actions.append(.pause(.bulk, pause)) }
        } else if let index = candidates.firstIndex(where: { $0.id == id }) {
            if candidates.remove(at: index).isDialled { failed(.control) }
        }
        dial()
    }

    private mutating func choose(_ connection: Control, at now: Instant) {
        if control != nil { part() }
        for other in candidates where other.id != connection.id { actions.append(.close(other.id)) }
        candidates = []
        control = connection
        controlDial.began(at: now)
        actions.append(.open(connection.id, .control))
        dial()
    }

    /// Closes the control and the bulk connection.
    private mutating func part() {
        for id in [control?.id, bulk] { if let id { actions.append(.close(id)) } }
        control = nil
        bulk = nil
        actions.append(.parted)
    }

    /// Dials each missing connection that this node is responsible for, unless an attempt or a backoff is in progress.
    private mutating func dial() {
        if isDialling, control == nil, candidates.isEmpty, controlDial.begin() {
            actions.append(.dial(.control, link: random.next()))
        }
        if let control, control.isDialled, bulk == nil, bulkDial.begin() { actions.append(.dial(.bulk, link: control.link)) }
    }
}
