import Environment
import SimulatedDisk

// Fault injection.

extension SimulatedWorld {
    /// Injects a random fault and schedules the next one.
    func misfortune() {
        guard !isCalm, let pause = profile.faultPause else { return }
        queue.post(after: Int64.random(in: 1...pause.nanosecondsSaturating, using: &faultRandom), .fault)
        let index = Int.random(in: 0..<nodes.count, using: &faultRandom)
        let node = nodes[index]
        let kind = profile.misfortunes.randomElement(using: &faultRandom) ?? .kill
        trace.note("\(queue.now) misfortune: \(kind) of node \(index)")
        switch kind {
        case .kill: end(index, power: false)
        case .killWhileWriting: ProcessKills.strike(node, in: self)
        case .powerLoss: end(index, power: true)
        case .powerLossWhileWriting:
            guard node.alive != nil else { return }
            node.disk.stop(afterChanges: Int.random(in: 0...20, using: &faultRandom))
            queue.post(after: Int64.random(in: 1...500_000_000, using: &faultRandom), .powerLoss(node.key))
        case .everybody: for other in nodes.indices { end(other, power: true) }
        case .pause: self.pause(node, for: Int64.random(in: 1...profile.pauseMax.nanosecondsSaturating, using: &faultRandom))
        case .cut: LinkFaults(self).cutOne(from: index)
        case .clog: LinkFaults(self).clogOne(from: index)
        case .isolate: LinkFaults(self).isolate(index)
        case .links: LinkFaults(self).strike(index)
        case .freeze:
            LinkFaults(self).isolate(index)
            self.pause(node, for: Int64.random(in: 1...profile.pauseMax.nanosecondsSaturating, using: &faultRandom))
        case .clockJump:
            clockJumpedAt = queue.now
            node.clock.jump(by: Int64.random(in: 1...2_000_000_000, using: &faultRandom))
            node.wakeCores()
        case .wallJump: moveClocks(from: index, by: Int64.random(in: -3_600_000_000_000...3_600_000_000_000, using: &faultRandom))
        case .fullDisk:
            // Leave about the reserve. Effects range from rejecting records to having no space even for a vote.
            if node.hasDelayedWrites { saw(.filledWithDelayedWrites) }
            node.disk.fill(leaving: Int64.random(in: 0...profile.limits.journal.freeBytesReserve * 3 / 2, using: &faultRandom))
            queue.post(
                after: Int64.random(in: 1...profile.traffic.fullMax.nanosecondsSaturating, using: &faultRandom), .space(node: index))
        case .lostDisk: loseDisk(of: node)
        case .checkpoint: node.alive?.node.checkpointAll {}
        }
    }

    /// Pauses a node and cuts all its links, so that it resumes without knowing what happened meanwhile.
    func freeze(_ index: Int, for time: Int64) {
        trace.note("\(queue.now) node \(index): is frozen")
        pause(nodes[index], for: time)
        for other in nodes.indices where other != index {
            for (from, to) in [(index, other), (other, index)] {
                network.cut(from: from, to: to)
                queue.post(after: time, .mend(from: from, to: to))
            }
        }
    }

    /// Ends a node's pause early. Its links stay cut.
    func resume(_ index: Int, after delay: Int64) {
        guard nodes[index].pausedUntil > queue.now + delay else { return }
        nodes[index].pausedUntil = queue.now + delay
        queue.post(after: delay, .goesOn(node: index))
    }

    private func loseDisk(of node: SimulatedNode) {
        // Until the topics exist, the cluster may not have registered this node's directory id.
        guard nodes.count > 2, !hasLostDisk, !groups.isEmpty else { return }
        hasLostDisk = true
        saw(.diskLost)
        end(node.index, power: true)
        node.replaceDisk(seed: faultRandom.next(), directory: faultRandom.next(), faults: profile.disk)
    }

    /// Sets the clocks of one node, a majority or all, as a wrong time server does. The size of the jump selects which.
    private func moveClocks(from index: Int, by nanoseconds: Int64) {
        let count = [1, nodes.count / 2 + 1, nodes.count][Int(nanoseconds.magnitude % 3)]
        for step in 0..<count { nodes[(index + step) % nodes.count].clock.setWall(by: nanoseconds) }
    }

    /// Stops all faults and starts the nodes that are down.
    func calm() {
        queue.isCalm = true
        trace.note("\(queue.now) calm")
        network.calm()
        let medianJump = nodes.map(\.clock.wallJump).sorted()[nodes.count / 2]
        for node in nodes {
            node.clock.setWall(by: medianJump - node.clock.wallJump)
            node.disk.faults = DiskFaults()
            release(node)
            if node.disk.isDead, node.alive != nil { end(node.index, power: true) }
            if node.alive == nil { start(node.index) }
            node.wakeCores()
        }
    }
}
