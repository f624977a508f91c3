import Environment
import Replication

@testable import Platform

/// Two nodes and the connections between them, without sockets: whatever they say arrives some time, in order on each connection.
struct PairingWorld {
    private struct Line {
        var dialler: Int
        var lane: PeerFrame.Lane
        var link: UInt64
        /// By node.
        var isGreeted = [false, false]
        var isOpen = [false, false]
        var isEnded = [false, false]
        /// What is on its way to each node.
        var under: [[Word]] = [[], []]
    }

    private enum Word {
        case greeting, answer, chosen, end
    }

    private var random: SeededRandom
    private var pairings: [Pairing] = []
    private var lines: [Line] = []
    private var pauses: [(node: Int, lane: PeerFrame.Lane)] = []
    private var now = Instant.origin
    /// Whether each node can reach the other's address.
    private let reaches: [Bool]
    /// By node: parted and joined as the node was told.
    private(set) var isJoined = [false, false]
    /// How often a node was told that the other has gone.
    private(set) var partings = 0
    /// How often a node had to wait before it dialled again.
    private(set) var pauseCount = 0
    /// How often a connection was closed because nobody used it.
    private(set) var waitsInVain = 0
    /// The most connections that a node has had open for one lane.
    private(set) var mostOpen = 0

    init(seed: UInt64, reaches: [Bool]) {
        random = SeededRandom(seed: seed)
        self.reaches = reaches
        for node in 0..<2 { pairings.append(Pairing(choosesHere: node == 0, limits: PeerLimits(), random: random.fork())) }
        for node in 0..<2 { start(node) }
    }

    /// The connections that are open at a node.
    func open(_ node: Int, _ lane: PeerFrame.Lane) -> [Int] {
        lines.indices.filter { lines[$0].lane == lane && lines[$0].isOpen[node] && !lines[$0].isEnded[node] }
    }

    /// One thing happens. - Returns: false if nothing is left to happen.
    mutating func step() -> Bool {
        now = now + .milliseconds(Int.random(in: 0...300, using: &random))
        let busy = lines.indices.flatMap { line in (0..<2).filter { !lines[line].under[$0].isEmpty }.map { (line, $0) } }
        if !pauses.isEmpty, busy.isEmpty || random.chance(0.1) {
            let pause = pauses.remove(at: Int.random(in: pauses.indices, using: &random))
            pairings[pause.node].due(pause.lane)
            perform(pause.node)
            return true
        }
        if let (line, node) = busy.randomElement(using: &random) {
            hear(line, node, lines[line].under[node].removeFirst())
            return true
        }
        // The patience of whoever waits for a connection to be used.
        for line in lines.indices {
            for node in 0..<2 where lines[line].isGreeted[node] && !lines[line].isOpen[node] && !lines[line].isEnded[node] {
                waitsInVain += 1
                end(line, node)
                return true
            }
        }
        return false
    }

    /// A connection breaks, or a node's process ends and another begins.
    mutating func disturb() {
        if random.chance(0.3) {
            // One end is lost, and the other hears nothing of that before it says something.
            let node = Int.random(in: 0..<2, using: &random)
            guard reaches[node], let line = open(node, .control).first else { return }
            end(line, node)
            lines[line].under = [[], []]
        } else if random.chance(0.7) {
            let standing = lines.indices.filter { lines[$0].isEnded == [false, false] }
            guard let line = standing.randomElement(using: &random) else { return }
            lines[line].under = [[.end], [.end]]
        } else {
            let node = Int.random(in: 0..<2, using: &random)
            for line in lines.indices where !lines[line].isEnded[node] {
                lines[line].isEnded[node] = true
                lines[line].under[1 - node].append(.end)
            }
            pauses.removeAll { $0.node == node }
            isJoined[node] = false
            pairings[node] = Pairing(choosesHere: node == 0, limits: PeerLimits(), random: random.fork())
            start(node)
        }
    }

    private mutating func start(_ node: Int) {
        pairings[node].setDialling(true)
        perform(node)
    }

    private mutating func hear(_ line: Int, _ node: Int, _ word: Word) {
        guard !lines[line].isEnded[node] else {
            if word != .end { lines[line].under[1 - node].append(.end) }
            return
        }
        switch word {
        case .greeting, .answer:
            if word == .greeting { lines[line].under[1 - node].append(.answer) }
            lines[line].isGreeted[node] = true
            pairings[node].greeted(line, lines[line].lane, link: lines[line].link, isDialled: lines[line].dialler == node, at: now)
        case .chosen: pairings[node].chosen(line, at: now)
        case .end: return end(line, node)
        }
        perform(node)
    }

    /// A connection ends at a node, not by its pairing's will.
    private mutating func end(_ line: Int, _ node: Int) {
        lines[line].isEnded[node] = true
        lines[line].under[1 - node].append(.end)
        if lines[line].isGreeted[node] {
            pairings[node].ended(line, at: now)
        } else if lines[line].dialler == node {
            pairings[node].failed(lines[line].lane)
        }
        perform(node)
    }

    private mutating func perform(_ node: Int) {
        var opened: [PeerFrame.Lane] = []
        defer { for lane in opened { mostOpen = max(mostOpen, open(node, lane).count) } }
        for action in pairings[node].takeActions() {
            switch action {
            case .dial(let lane, let link):
                lines.append(Line(dialler: node, lane: lane, link: link))
                lines[lines.count - 1].under[reaches[node] ? 1 - node : node].append(reaches[node] ? .greeting : .end)
            case .pause(let lane, _):
                pauses.append((node, lane))
                pauseCount += 1
            case .open(let line, let lane):
                lines[line].isOpen[node] = true
                opened.append(lines[line].lane)
                if lane == .control, node == 0 { lines[line].under[1].append(.chosen) }
            case .close(let line):
                guard !lines[line].isEnded[node] else { continue }
                lines[line].isEnded[node] = true
                lines[line].under[1 - node].append(.end)
            case .probe(let line): lines[line].under[1 - node].append(.chosen)
            case .joined: isJoined[node] = true
            case .parted:
                isJoined[node] = false
                partings += 1
            }
        }
    }
}
