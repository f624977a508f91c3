import Environment
import NIOCore

/// Publishes one partition: finds its broker, sends records, and reports their progress. Confined to the publisher's event loop.
final class PartitionStream {
    private enum State {
        case opening(waiting: [PublishedRecord])
        case open(Publication)
        case ended
    }

    /// The state of an open stream.
    private struct Publication {
        let call: Call
        let place: PublishTarget
        var times: RecordTimes
        var mark: StoredMark
    }

    /// A broker counts a partition's records apart from numbering them, and serves the gateway by that count. Both agree again when it has
    /// reloaded the partition, which it does between two streams.
    private enum BrokerCount {
        case unchecked
        /// The partition had only one record, for which ``GatewayOffsetFiles`` has made the broker count two.
        case tooHigh
        /// It is right, has been reported, or does not matter.
        case settled
    }

    private let partition: PublishedPartition
    private let hub: PublisherHub
    private let events: @Sendable (PublishingEvent) -> Void
    private var state = State.opening(waiting: [])
    private var call: Call?
    private var greeted: EventLoopPromise<Void>?
    private var records = SentRecords()
    private var reported: (taken: Int64?, stored: Int64?)
    /// The stored records before this offset are in the filer's ``MQOffsetMap``.
    private var mappedBefore: Int64?
    private var brokerCount = BrokerCount.settled
    /// Whether a broker of SeaweedFS 4.57 or later has had the partition before this stream. Such a broker counts correctly.
    private var wasFenced = false
    private var timer: Scheduled<Void>?
    private var topicCheck: Scheduled<Void>?
    /// The error of the last filer poll; nil if it succeeded.
    private var filerFailure: String?
    /// When a record was last acknowledged or stored, or when the wait for that began.
    private var progress: (taken: Instant, stored: Instant)

    init(_ partition: PublishedPartition, _ hub: PublisherHub, events: @escaping @Sendable (PublishingEvent) -> Void) {
        self.partition = partition
        self.hub = hub
        self.events = events
        progress = (hub.clock.now, hub.clock.now)
    }

    // MARK: - Opening

    private var isOpening: Bool { if case .opening = state { true } else { false } }

    private var search: TopicSearch { TopicSearch(partition: partition, hub: hub, isWanted: { self.isOpening }) }

    /// What all streams to the same target partition have in common.
    private var identity: PublishedPartition {
        PublishedPartition(namespace: partition.namespace, topic: partition.topic, partition: partition.partition, partitionCount: 0)
    }

    func start() {
        let own = NIOLoopBound(self, eventLoop: hub.loop)
        hub.whenFree(identity).flatMap {
            own.value.search.run()
        }.flatMap { place in
            own.value.openMap(of: place).map { place }
        }.flatMap { (place: PublishTarget) in
            own.value.hub.openings.run { own.value.greet(place) }.flatMap { () -> EventLoopFuture<[MQListing.Entry]> in
                let hub = own.value.hub
                // Existing files are not from this stream, whatever their record numbers.
                return hub.filer.list(place.directory, after: StoredMark.oldest(hub.clock.wallTime.milliseconds * 1_000_000))
            }.flatMap { files in own.value.lastStoredTime(of: place, files).map { (place, files, $0) } }
        }.flatMap { (place: PublishTarget, files: [MQListing.Entry], lastStored: Int64?) in
            own.value.hub.filer.hasRecords(place.directory).map { (place, files, lastStored, $0) }
        }.assumeIsolated().whenComplete { result in
            switch result {
            case .success(let (place, files, lastStored, hasRecords)): self.begin(place, files, lastStored, isEmpty: !hasRecords)
            case .failure(let error): self.fail("\(error)")
            }
        }
    }

    private func openMap(of place: PublishTarget) -> EventLoopFuture<Void> {
        guard partition.mapsOffsets, isOpening else { return hub.loop.makeSucceededVoidFuture() }
        let own = NIOLoopBound(self, eventLoop: hub.loop)
        return hub.filer.isFenced(place.directory).flatMap { isFenced -> EventLoopFuture<MQOffsetMap> in
            let stream = own.value
            stream.wasFenced = isFenced
            return stream.hub.offsets.openMap(of: stream.partition, at: place, savesRange: !isFenced)
        }.map { map in
            own.value.records.map = map
            own.value.brokerCount = map.lastNumber == 0 && !own.value.wasFenced ? .tooHigh : .unchecked
        }
    }

    /// Opens the stream to the partition's leader. The leader's first response means that it has loaded the partition.
    private func greet(_ place: PublishTarget) -> EventLoopFuture<Void> {
        guard isOpening else { return hub.loop.makeFailedFuture(CallFailure("the stream was closed")) }
        let greeted = hub.loop.makePromise(of: Void.self)
        self.greeted = greeted
        let connection = hub.connection(to: place.leader)
        let ended = hub.loop.makePromise(of: Void.self)
        hub.note(ended.futureResult, of: identity)
        let call = connection.call("PublishMessage") { [self] event in
            switch event {
            case .message(let message): note(message, from: connection)
            case .pause: emitProgress()
            case .ended(let failure):
                ended.succeed()
                fail("\(connection.failure(failure ?? CallFailure("it ended the stream")))")
            }
        }
        self.call = call
        var request = MQPublishRequest()
        request.opening.topic = place.topic
        request.opening.partition = place.partition
        request.opening.publisherName = "martlet"
        do { call.send(try request.framed()) } catch { fail("\(error)") }
        let timer = hub.loop.assumeIsolated().scheduleTask(in: hub.patience.answer) {
            greeted.fail(connection.failure(CallFailure("it did not open partition \(self.partition.partition) in time")))
        }
        greeted.futureResult.whenComplete { _ in timer.cancel() }
        return greeted.futureResult
    }

    /// The time of the last record on disk, or 0 if it is too old to matter. Nil if it is unknown.
    /// - Parameter files: the partition's recent files.
    private func lastStoredTime(of place: PublishTarget, _ files: [MQListing.Entry]) -> EventLoopFuture<Int64?> {
        do throws(CallFailure) { try StoredMark.checkNames(files) } catch { return hub.loop.makeFailedFuture(error) }
        guard let newest = files.last(where: \.kind.isLog) else {
            // A Parquet file is named by its first record, and may end with recent ones.
            return hub.filer.hasParquet(place.directory).map { $0 ? nil : 0 }
        }
        if let last = newest.lastEntry { return hub.loop.makeSucceededFuture(last.timeNs) }
        guard let buffer = newest.chunks.last else { return hub.loop.makeSucceededFuture(nil) }
        return hub.filer.lastEntry(of: buffer).map { $0?.timeNs }
    }

    private func begin(_ place: PublishTarget, _ files: [MQListing.Entry], _ lastStored: Int64?, isEmpty: Bool) {
        guard case .opening(let waiting) = state, let call else { return }
        let times = RecordTimes(now: hub.clock.wallTime, newest: files.filter(\.kind.isLog).map(\.name).max(), lastStored: lastStored)
        state = .open(Publication(call: call, place: place, times: times, mark: StoredMark(first: times.fresh, files: files)))
        events(.opened(generation: place.partition.unixTimeNs, isEmpty: isEmpty))
        send(waiting)
        scheduleCheck(of: place)
    }

    /// All streams check at the same times, so that those of a topic share their requests.
    private func scheduleCheck(of place: PublishTarget) {
        guard case .open = state else { return }
        let interval = UInt64(hub.patience.checking.nanoseconds)
        let due = NIODeadline.uptimeNanoseconds((hub.loop.now.uptimeNanoseconds / interval + 1) * interval)
        topicCheck = hub.loop.assumeIsolated().scheduleTask(deadline: due) {
            self.search.isGone(place).assumeIsolated().whenComplete { result in
                // A failed check is repeated. If records are waiting, the polls of the filer report its failure.
                guard case .success(true) = result else { return self.scheduleCheck(of: place) }
                self.fail("SeaweedMQ's topic \(self.partition.destination) was deleted or recreated")
            }
        }
    }

    // MARK: - Sending

    func send(_ new: [PublishedRecord]) {
        guard !new.isEmpty else { return }
        switch state {
        case .opening(var waiting):
            state = .ended  // avoids a copy-on-write of the array
            waiting += new
            state = .opening(waiting: waiting)
        case .open(var publication):
            if records.isAllTaken { progress.taken = hub.clock.now }
            if isSettled { progress.stored = hub.clock.now }
            let now = hub.clock.wallTime
            var messages = ByteBuffer()
            messages.reserveCapacity(new.reduce(0) { $0 + 64 + ($1.key?.readableBytes ?? 0) + ($1.value?.readableBytes ?? 0) })
            for record in new {
                let time = publication.times.next(for: record.timestamp, now: now)
                messages.write(record, time: time)
                records.note(sent: record.offset, earlyTime: time < publication.times.fresh ? time : nil)
            }
            state = .open(publication)
            publication.call.send(messages)
            schedule()
        case .ended: break
        }
    }

    private func note(_ message: ByteBuffer, from connection: BrokerConnection) {
        if case .ended = state { return }
        do {
            let answer = try MQPublishResponse(acknowledgement: message) ?? MQPublishResponse(answer: message)
            guard answer.error.isEmpty, answer.errorCode == 0, !answer.shouldClose else {
                throw CallFailure(answer.error.isEmpty ? "it requested that the stream be closed" : CallFailure.plain(answer.error))
            }
            if let greeted {
                self.greeted = nil
                greeted.succeed()
            } else {
                try records.note(taken: answer.assignedOffset)
            }
        } catch { fail("\(connection.failure(error))") }
    }

    // MARK: - Progress

    /// Records count as stored only when they are mapped. Otherwise the next stream would start past them, and they never would be.
    private var storedBefore: Int64? { records.map == nil ? records.storedBefore : mappedBefore }

    private var isSettled: Bool { records.isAllStored && storedBefore == records.storedBefore }

    private func saveMap() -> EventLoopFuture<Void> {
        let end = records.storedBefore
        guard case .open(let open) = state, let map = records.map, end != mappedBefore else { return hub.loop.makeSucceededVoidFuture() }
        let own = NIOLoopBound(self, eventLoop: hub.loop)
        let savesRange = !wasFenced && !open.mark.hasFencedLogs
        return hub.offsets.save(map, of: partition, at: open.place, savesRange: savesRange).map { own.value.mappedBefore = end }
    }

    /// Compares the broker's count with the numbers that it has assigned. Records on their way raise the count, and could hide that it
    /// is too low, so the check is repeated until there were none.
    private func checkBrokerCount() -> EventLoopFuture<Void> {
        let last = records.lastNumber
        guard case .open(let open) = state, brokerCount != .settled, last >= 0 else { return hub.loop.makeSucceededVoidFuture() }
        let own = NIOLoopBound(self, eventLoop: hub.loop)
        let leader = open.place.leader
        return open.place.fetchNothing(through: hub).flatMapThrowing { response in
            let stream = own.value
            guard response.error.isEmpty else { throw CallFailure("the broker at \(leader): \(CallFailure.plain(response.error))") }
            guard case .open = stream.state else { return }
            let isWrong = stream.brokerCount == .tooHigh || response.highWaterMark <= last
            if isWrong { stream.events(.miscounted) }
            if isWrong || stream.records.isAllTaken && stream.records.lastNumber == last { stream.brokerCount = .settled }
        }
    }

    private func emitProgress() {
        guard case .open = state else { return }
        if let taken = records.takenBefore, taken != reported.taken {
            reported.taken = taken
            progress.taken = hub.clock.now
            events(.taken(before: taken))
        }
        if let stored = storedBefore, stored != reported.stored {
            reported.stored = stored
            progress.stored = hub.clock.now
            events(.stored(before: stored))
        }
    }

    private func schedule() {
        guard timer == nil, case .open = state, !isSettled else { return }
        timer = hub.loop.assumeIsolated().scheduleTask(in: hub.patience.looking) { self.look() }
    }

    /// Polls the filer for what is on disk.
    private func look() {
        guard case .open(let publication) = state else { return }
        let now = hub.clock.now
        if !records.isAllTaken, now - progress.taken > hub.patience.taking.duration {
            return fail("the broker at \(publication.place.leader) has accepted no record for \(hub.patience.taking.text)")
        }
        if now - progress.stored > hub.patience.storing.duration {
            let why = filerFailure ?? "the broker at \(publication.place.leader) has written no record to the filer"
            return fail("\(why), for \(hub.patience.storing.text)")
        }
        let own = NIOLoopBound(self, eventLoop: hub.loop)
        let directory = publication.place.directory
        hub.filer.list(directory, after: publication.mark.listAfter).flatMap { files in own.value.read(files) }
            .flatMap { own.value.checkBrokerCount() }
            .flatMap { own.value.saveMap() }
            .assumeIsolated().whenComplete { result in
                // The next poll retries. If the filer keeps failing, the `storing` timeout ends the stream.
                if case .failure(let error) = result { self.filerFailure = "\(error)" } else { self.filerFailure = nil }
                self.timer = nil
                self.emitProgress()
                self.schedule()
            }
    }

    private func read(_ files: [MQListing.Entry]) -> EventLoopFuture<Void> {
        guard case .open(var publication) = state else { return hub.loop.makeSucceededVoidFuture() }
        let unread = publication.mark.note(files, lastNumber: records.lastNumber)
        state = .open(publication)
        records.note(publication.mark)
        guard !records.isAllStored else { return hub.loop.makeSucceededVoidFuture() }
        do throws(CallFailure) { try StoredMark.checkNames(files) } catch { return hub.loop.makeFailedFuture(error) }
        let own = NIOLoopBound(self, eventLoop: hub.loop)
        // The newest buffers prove the most. The next polls read the others, if records still wait.
        return EventLoopFuture.andAllSucceed(
            unread.suffix(2).map { buffer in
                hub.filer.lastEntry(of: buffer).map { entry in
                    guard let entry, case .open(var publication) = own.value.state else { return }
                    publication.mark.note(buffer, last: entry)
                    own.value.state = .open(publication)
                    own.value.records.note(publication.mark)
                }
            }, on: hub.loop)
    }

    // MARK: - Ending

    private func fail(_ reason: String) {
        if case .ended = state { return }
        end()
        events(.broken(reason))
    }

    func close() { end() }

    private func end() {
        if case .ended = state { return }
        state = .ended
        timer?.cancel()
        timer = nil
        topicCheck?.cancel()
        topicCheck = nil
        greeted?.fail(CallFailure("the stream was closed"))
        greeted = nil
        guard let call else { return }
        self.call = nil
        // The broker then writes what it has, and ends the call.
        call.finish()
        hub.loop.assumeIsolated().scheduleTask(in: hub.patience.answer) { call.fail(CallFailure("the call did not end in time")) }
    }
}
