import Environment
import Replication

/// The state machine for the connections to one peer: at most one connection for each lane. ``PeerHub`` performs its actions.
///
/// Both nodes dial while there is no control connection. They connect as long as either can reach the other, and reconnect immediately
/// after a restart. If this yields two control connections, the node with the lower id chooses the first, and chooses another when that one
/// ends. The node that dialled the chosen connection also dials the other connections, and redials them after a failure. When the control
/// connection ends, they are closed too.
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
    /// The connections of the other lanes.
    private var others: [PeerFrame.Lane: Int] = [:]
    /// Connections that have completed the handshake but are not chosen: at most one dialled by each node.
    private var candidates: [Control] = []
    private var controlDial: Redial
    private var bulkDial: Redial
    private var forwardingDial: Redial
    private var random: SeededRandom

    init(choosesHere: Bool, limits: PeerLimits, random: SeededRandom) {
        self.choosesHere = choosesHere
        self.random = random
        controlDial = Redial(limits)
        bulkDial = Redial(limits)
        forwardingDial = Redial(limits)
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

    private subscript(redial lane: PeerFrame.Lane) -> Redial {
        get {
            switch lane {
            case .control: controlDial
            case .bulk: bulkDial
            case .forwarding: forwardingDial
            }
        }
        set {
            switch lane {
            case .control: controlDial = newValue
            case .bulk: bulkDial = newValue
            case .forwarding: forwardingDial = newValue
            }
        }
    }

    /// Called when the backoff before the next attempt has elapsed.
    mutating func due(_ lane: PeerFrame.Lane) {
        self[redial: lane].due()
        dial()
    }

    /// Called when a connection attempt ends before the peer's handshake.
    mutating func failed(_ lane: PeerFrame.Lane) {
        var redial = self[redial: lane]
        let pause = redial.failed(using: &random)
        self[redial: lane] = redial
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
        case .bulk, .forwarding:
            if isDialled { self[redial: lane].succeeded() }
            // This connection can arrive before the `chosen` message on its control connection.
            if !choosesHere, let chosen = candidates.first(where: { $0.link == link }) { choose(chosen, at: now) }
            guard control?.link == link else {
                actions.append(.close(id))
                return dial()
            }
            if let old = others.updateValue(id, forKey: lane) { actions.append(.close(old)) }
            self[redial: lane].began(at: now)
            actions.append(.open(id, lane))
            if lane == .bulk { actions.append(.joined) }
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
        } else if let lane = others.first(where: { $0.value == id })?.key {
            others[lane] = nil
            var redial = self[redial: lane]
            if let pause = redial.ended(at: now, using: &random) { actions.append(.pause(lane, pause)) }
            self[redial: lane] = redial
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

    /// Closes the connections of all lanes.
    private mutating func part() {
        for id in [control?.id, others[.bulk], others[.forwarding]] { if let id { actions.append(.close(id)) } }
        control = nil
        others = [:]
        actions.append(.parted)
    }

    /// Dials each missing connection that this node is responsible for, unless an attempt or a backoff is in progress.
    private mutating func dial() {
        if isDialling, control == nil, candidates.isEmpty, controlDial.begin() {
            actions.append(.dial(.control, link: random.next()))
        }
        guard let control, control.isDialled else { return }
        for lane in [PeerFrame.Lane.bulk, .forwarding] where others[lane] == nil {
            if self[redial: lane].begin() { actions.append(.dial(lane, link: control.link)) }
        }
    }
}
