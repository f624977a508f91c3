import Environment
import NIOCore
import Raft

// Fetches the snapshots that Raft offers. The state machine's intake collects the pieces, and the snapshot is installed once it is
// complete.

extension ReplicationCore {
    /// Handles a snapshot offer: the leader no longer has the entries that the replica needs.
    ///
    /// A fetch in progress is finished even if its snapshot is older than the offered one. Otherwise the replica could never catch up with
    /// a leader that writes quickly. Little is missing afterwards.
    func take(_ offer: Ready.Offer, for replica: Replica, at now: Instant) {
        if replica.fetch == nil { beginFetch(SnapshotFetch(), for: replica) }
        let wanted = replica.fetch?.wanted ?? .zero
        if replica.fetch?.source != offer.from { replica.fetch?.asked = nil }
        replica.fetch?.source = offer.from
        replica.fetch?.isOffered = true
        // Never lower the target: an older snapshot is already known to be useless.
        replica.fetch?.wanted = max(wanted, offer.mark.index)
        replica.fetch?.attempts = 0
        if replica.fetch?.isActive == true { proceed(replica, at: now) } else { wantsFetchRound = true }
    }

    /// Resumes an intake that was saved before the restart. It waits until a leader's offer names a source.
    func resume(_ replica: Replica) {
        guard let intake = replica.machine.resumeSnapshot() else { return }
        var fetch = SnapshotFetch()
        fetch.phase = .records(intake)
        beginFetch(fetch, for: replica)
        if intake.mark.index <= replica.raft.applied { endFetch(of: replica) }
    }

    func beginFetch(_ fetch: SnapshotFetch, for replica: Replica) {
        nextRequestNumber += 1
        replica.fetch = fetch
        replica.fetch?.serial = nextRequestNumber
        replica.fetch?.headNumber = nextRequestNumber
        replica.fetch?.turn = nextRequestNumber
        fetching[replica.group] = replica
    }

    /// Discards a snapshot that is no longer needed.
    private func endFetch(of replica: Replica) {
        replica.renewUnmetOffer()
        guard let checkpoint = replica.fetch?.intake?.discard() else { return releaseFetch(of: replica) }
        var clearing = SnapshotFetch()
        clearing.phase = .clearing
        beginFetch(clearing, for: replica)
        wantsFetchRound = true
        let group = replica.group
        let serial = replica.fetch?.serial
        runOnLane(checkpoint, "removing a snapshot of Raft group \(group)") { core, outcome in
            if let failure = outcome.failure {
                core.environment.log(.warning, "Raft group \(group): cannot remove an obsolete snapshot: \(failure)")
            }
            guard let replica = core.replica(group), let fetch = replica.fetch, fetch.serial == serial else { return }
            // If an offer arrived meanwhile, fetch from its sender now.
            guard fetch.source != nil else { return core.releaseFetch(of: replica) }
            replica.fetch?.phase = .head(nil)
            core.wantsFetchRound = true
        }
    }

    func releaseFetch(of replica: Replica) {
        replica.fetch = nil
        fetching[replica.group] = nil
        wantsFetchRound = true
    }

    // MARK: - Step by step

    /// Ends the fetch if the entries that the replica has applied from the log make the snapshot unnecessary.
    func noteApplied(by replica: Replica) {
        guard let fetch = replica.fetch else { return }
        switch fetch.phase {
        case .records(let intake): if intake.mark.index <= replica.raft.applied { endFetch(of: replica) }
        // The log is advancing again. A leader, or a replica without an offer, would otherwise keep an earlier partial snapshot forever.
        case .head, .decoding: if fetch.source == nil || !fetch.isOffered || replica.raft.role == .leader { endFetch(of: replica) }
        case .installing, .clearing: break
        }
    }

    /// Advances the fetches that are due. Called once per turn.
    func fetchSnapshots(at now: Instant) {
        guard wantsFetchRound || fetchDue.map({ $0 <= now }) ?? false else { return }
        wantsFetchRound = false
        // Assign slots in order of arrival. Otherwise groups that need one snapshot after another would starve the others.
        func rank(_ replica: Replica) -> UInt64 { replica.fetch?.turn ?? 0 }
        for replica in fetching.values.sorted(by: { rank($0) < rank($1) }) {
            guard let fetch = replica.fetch else { continue }
            if let due = fetch.due, due <= now { overdue(replica, at: now) } else if !fetch.isActive { proceed(replica, at: now) }
        }
    }

    /// When the next fetch needs attention. Nil if none has a deadline.
    var fetchDue: Instant? {
        if wantsFetchRound { return .origin }
        return fetching.values.compactMap { $0.fetch?.due }.min()
    }

    private func overdue(_ replica: Replica, at now: Instant) {
        replica.fetch?.due = nil
        // The link to a leader that is still heard is probably only slow, and a new offer would name the same source.
        let patience = replica.fetch?.source == replica.leader ? limits.snapshots.answerMax * 20 : .zero
        if let asked = replica.fetch?.asked, asked.silence(at: now) >= patience { replica.fetch?.attempts += 1 }
        if let fetch = replica.fetch, fetch.attempts >= limits.snapshots.attemptsMax { return giveUpSource(of: replica) }
        guard let asked = replica.fetch?.asked else { return proceed(replica, at: now) }
        // The piece may be waiting in a queue. It is requested again only if the response to this arrives first.
        nextRequestNumber += 1
        let echo = asked.echo ?? nextRequestNumber
        replica.fetch?.asked?.echo = echo
        send(.echo, number: echo, for: replica, at: now)
    }

    /// Asks the leader for a new offer, and keeps the data received so far.
    private func giveUpSource(of replica: Replica) {
        // Accept an older snapshot from now on. The source may be gone, or may have lost the offered state in a power failure, and the
        // current leader may be unable to commit those entries again without this replica.
        switch replica.fetch?.phase {
        case .head: replica.fetch?.wanted = .zero
        case .records(let intake) where replica.fetch?.isSourceBehind == true:
            replica.fetch?.previous = intake
            replica.fetch?.phase = .head(nil)
            replica.fetch?.wanted = .zero
            replica.fetch?.isSourceBehind = false
        default: break
        }
        replica.fetch?.source = nil
        replica.fetch?.isActive = false
        replica.fetch?.asked = nil
        replica.fetch?.due = nil
        replica.fetch?.attempts = 0
        nextRequestNumber += 1
        replica.fetch?.turn = nextRequestNumber
        wantsFetchRound = true
        replica.raft.reportSnapshotFailed()
        markDirty(replica)
    }

    private func proceed(_ replica: Replica, at now: Instant) {
        guard let fetch = replica.fetch, fetch.isComing, fetch.asked == nil else { return }
        if case .records(let intake) = fetch.phase {
            if intake.mark.index <= replica.raft.applied { return endFetch(of: replica) }
            if intake.needs == nil { return install(intake, of: replica, at: now) }
        }
        guard fetch.source != nil else { return }
        // Do not request a piece that would not fit on the disk. The slot goes to a snapshot that may free space.
        guard hasSpace(for: limits.snapshots.pieceBytesMax) || SpaceFreeingSnapshot(for: replica).mayUseReserve else {
            if fetch.isActive { wantsFetchRound = true }
            replica.fetch?.isActive = false
            replica.fetch?.due = now + limits.snapshots.answerMax
            return
        }
        guard takesPlace(replica) else { return }
        if case .records = fetch.phase, let due = throttle.nextRequest(of: replica, at: now) {
            replica.fetch?.due = due
            return
        }
        nextRequestNumber += 1
        replica.fetch?.asked = SnapshotRequests(number: nextRequestNumber, at: now)
        send(fetch.request, number: nextRequestNumber, for: replica, at: now)
    }

    /// Requests use the control connection, so that they do not wait behind this node's own entries.
    private func send(_ request: SnapshotMessage.Request, number: UInt64, for replica: Replica, at now: Instant) {
        guard let source = replica.fetch?.source else { return }
        replica.fetch?.due = now + limits.snapshots.answerMax
        outbound.add(SnapshotMessage(group: replica.group, from: voter, to: source, number: number, content: .ask(request)), on: .control)
    }

    /// Keeps several pieces in flight, after one of them has arrived.
    /// - Parameter request: returns the request for the piece that follows this many pieces in flight, or nil if it must not be sent.
    private func extend(
        _ requests: SnapshotRequests?, of replica: Replica, at now: Instant, request: (Int) -> SnapshotMessage.Request?
    ) {
        guard var requests else { return }
        requests.notePiece(at: now)
        let wanted = requests.piecesWanted(roundTrip: roundTripToSource(of: replica), at: now)
        while requests.pending < wanted, let next = request(requests.pending) {
            requests.noteRequest()
            send(next, number: requests.number, for: replica, at: now)
        }
        guard requests.pending > 0 else { return }
        replica.fetch?.asked = requests
        replica.fetch?.due = now + limits.snapshots.answerMax
    }

    private func roundTripToSource(of replica: Replica) -> Duration {
        replica.fetch?.source.map { nodes.roundTrips.allowance(for: [$0.node]) } ?? .zero
    }

    private func takesPlace(_ replica: Replica) -> Bool {
        if replica.fetch?.isActive == true { return true }
        let isThrottled = throttle.applies(to: replica)
        let active = fetching.values.count { $0.fetch?.isActive == true && throttle.applies(to: $0) == isThrottled }
        guard active < max(1, limits.snapshots.fetchesMax) else { return false }
        replica.fetch?.isActive = true
        return true
    }

    // MARK: - Responses

    func receive(_ message: SnapshotMessage, at now: Instant) {
        switch message.content {
        case .ask(let request): snapshotServer.serve(request, message, at: now)
        case .answer where PeerWindows.isConfirmation(message): windows.receive(confirmation: message, at: now)
        case .answer(let response):
            guard message.to == voter, let replica = replicas[message.group], replica.fetch?.source == message.from else { return }
            receive(response, number: message.number, for: replica, at: now)
        }
    }

    private func receive(_ response: SnapshotMessage.Answer, number: UInt64, for replica: Replica, at now: Instant) {
        guard let fetch = replica.fetch, fetch.awaits(response, number: number) else { return }
        replica.fetch?.asked = nil
        let requests = fetch.asked?.number == number ? fetch.asked : nil
        switch (response, fetch.phase) {
        case _ where number == fetch.asked?.echo:
            replica.fetch?.attempts += 1
            overdue(replica, at: now)
        case (.head(let mark, let from, let total, let bytes), .head(let known)):
            replica.fetch?.headNumber = number
            let head = known ?? SnapshotFetch.Head(mark: mark, total: total)
            guard mark == head.mark, total == head.total, known != nil || (from == 0 && mark.index >= fetch.wanted) else {
                return refuseHead(of: replica, at: now)
            }
            takePart(bytes, from: from, requests: requests, into: head, of: replica, at: now)
        case (.records(let from, let bytes), .records(let intake)):
            takeRecords(bytes, from: from, requests: requests, into: intake, of: replica, at: now)
        case (.gone, _):
            // The head's records were deleted. Require a newer head: the old one would fail again, and each request keeps it cached.
            if case .records(let intake) = fetch.phase {
                replica.fetch?.wanted = max(fetch.wanted, intake.mark.index.next)
            }
            replica.fetch?.previous = fetch.intake
            replica.fetch?.phase = .head(nil)
            again(replica, at: now)
        case (.behind, .records):
            replica.fetch?.isSourceBehind = true
            again(replica, at: now)
        default: again(replica, at: now)
        }
    }

    /// Schedules a retry after a response that brought no progress.
    private func again(_ replica: Replica, at now: Instant) {
        replica.fetch?.attempts += 1
        replica.fetch?.due = now + limits.snapshots.answerMax / 4
    }

    private func refuse(_ reason: String, of replica: Replica, at now: Instant) {
        environment.log(
            .warning, "Raft group \(replica.group): rejected snapshot data from \(replica.fetch?.source?.description ?? "?"): \(reason)")
        again(replica, at: now)
    }

    private func refuseHead(of replica: Replica, at now: Instant) {
        replica.fetch?.phase = .head(nil)
        refuse("an unexpected or oversized part of the snapshot header", of: replica, at: now)
    }

    private func takePart(
        _ bytes: ByteBuffer, from: Int, requests: SnapshotRequests?, into head: SnapshotFetch.Head, of replica: Replica, at now: Instant
    ) {
        // An earlier part was lost, or this one is repeated.
        guard from == head.bytes.readableBytes else { return proceed(replica, at: now) }
        guard head.total <= limits.snapshots.headBytesMax, bytes.readableBytes > 0, bytes.readableBytes <= head.total - from else {
            return refuseHead(of: replica, at: now)
        }
        head.bytes.writeImmutableBuffer(bytes)
        replica.fetch?.attempts = 0
        if head.bytes.readableBytes < head.total {
            replica.fetch?.phase = .head(head)
            // All parts of a source but the last have the same size.
            extend(requests, of: replica, at: now) { head.request(after: $0, partBytes: bytes.readableBytes) }
        } else if head.mark.index <= replica.raft.applied {
            return endFetch(of: replica)
        } else if replica.fetch?.isSaving == true {
            // The records received earlier are still being saved, and the new intake continues from them. Retry later.
            replica.fetch?.phase = .head(nil)
            return again(replica, at: now)
        } else {
            return decode(head, for: replica)
        }
        proceed(replica, at: now)
    }

    private func decode(_ head: SnapshotFetch.Head, for replica: Replica) {
        replica.fetch?.phase = .decoding
        let serial = replica.fetch?.serial
        replica.machine.decodeSnapshot(head.mark, head.bytes) { [unowned self] start in
            guard replicas[replica.group] === replica, replica.fetch?.serial == serial else { return }
            // The log may have brought the replica further meanwhile.
            guard head.mark.index > replica.raft.applied else { return endFetch(of: replica) }
            let now = environment.clock.now
            guard let intake = start.run(replica.fetch?.previous) else {
                replica.fetch?.phase = .head(nil)
                return again(replica, at: now)
            }
            replica.fetch?.previous = nil
            replica.fetch?.phase = .records(intake)
            proceed(replica, at: now)
        }
    }

    private func takeRecords(
        _ bytes: ByteBuffer, from: Int64, requests: SnapshotRequests?, into intake: any SnapshotIntake, of replica: Replica, at now: Instant
    ) {
        // The replica may have applied these entries since it sent the request.
        guard intake.mark.index > replica.raft.applied else { return endFetch(of: replica) }
        guard intake.needs?.lowerBound == from else { return proceed(replica, at: now) }
        do throws(SnapshotRefused) {
            try intake.take(bytes)
        } catch {
            switch error {
            case .diskFull: return giveUpSource(of: replica)
            case .unusable(let reason): return refuse(reason, of: replica, at: now)
            }
        }
        replica.fetch?.attempts = 0
        replica.fetch?.isSourceBehind = false
        save(intake, of: replica)
        throttle.noteFetched(bytes.readableBytes, of: replica, at: now)
        if intake.needs != nil {
            let isAllowed = throttle.allowsRequestAhead(of: replica, roundTrip: roundTripToSource(of: replica), at: now)
            extend(requests, of: replica, at: now) { _ in isAllowed && hasSpace(for: limits.snapshots.pieceBytesMax) ? .nextRecords : nil }
        }
        proceed(replica, at: now)
    }

    private func save(_ intake: any SnapshotIntake, of replica: Replica) {
        guard let fetch = replica.fetch, !fetch.isSaving, intake.needs != nil, let checkpoint = intake.beginSaving() else { return }
        replica.fetch?.isSaving = true
        let group = replica.group
        // The saved records continue the state machine's current state, so checkpoint that first, on the same thread.
        checkpointer.beginAtOnce(group, on: self)
        let serial = fetch.serial
        runOnLane(checkpoint, "saving a snapshot of Raft group \(group)") { core, outcome in
            guard let replica = core.replica(group), replica.fetch?.serial == serial else { return }
            replica.fetch?.isSaving = false
            if let failure = outcome.failure { core.heldUp(replica, "saved", failure.description) }
            replica.fetch?.intake?.finishSaving(outcome)
            core.wantsFetchRound = true
        }
    }

    /// Logs that a disk problem blocks a snapshot. Logs only once, because the step is retried several times a second.
    func heldUp(_ replica: Replica, _ what: String, _ reason: String) {
        guard replica.fetch?.isHeldUp == false else { return }
        replica.fetch?.isHeldUp = true
        environment.log(.error, "Raft group \(replica.group): a snapshot cannot be \(what) and will be retried: \(reason)")
    }

    /// Runs work on the background thread. Stops the node if the state on disk is uncertain afterwards. Other outcomes go to `then`.
    func runOnLane(
        _ checkpoint: Checkpoint, _ what: String, then: @escaping @Sendable (ReplicationCore, CheckpointOutcome) -> Void
    ) {
        let inbox = inbox
        let environment = environment
        environment.backgroundLane.run {
            let outcome = checkpoint.work()
            if let failure = outcome.failure, failure.kind == .syncFailed || outcome.isUndecided {
                return environment.crash("\(what): \(failure)")
            }
            inbox.post { then($0, outcome) }
        }
    }
}

extension Replica {
    /// Requests another offer if the fetch that is ending was offered a later snapshot. Raft reports each offer only once, so the leader
    /// would otherwise wait for this replica forever.
    fileprivate func renewUnmetOffer() {
        guard let fetch, fetch.isOffered, fetch.wanted > raft.applied else { return }
        raft.reportSnapshotFailed()
        core.markDirty(self)
    }
}
