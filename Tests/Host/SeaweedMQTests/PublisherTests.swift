import Environment
import NIOCore
import SwiftProtobuf
import TestTraits
import Testing

@testable import SeaweedMQ

/// A stream, and what it has told so far.
private struct Listener {
    let stream: any PublishingStream
    private var events: AsyncStream<PublishingEvent>.Iterator

    init(
        _ publisher: SeaweedPublisher, _ partition: Int32 = 0, of count: Int32 = 2, namespace: String = "a", topic: String = "b",
        generation: Int64? = nil
    ) {
        let (events, reported) = AsyncStream.makeStream(of: PublishingEvent.self)
        self.events = events.makeAsyncIterator()
        var partition = PublishedPartition(namespace: namespace, topic: topic, partition: partition, partitionCount: count)
        partition.generation = generation
        stream = publisher.open(partition) { event in
            reported.yield(event)
            // Nothing follows: a test that waits for more is to fail, not to hang.
            if case .broken = event { reported.finish() }
        }
    }

    func send(_ offsets: Range<Int64>) {
        stream.send(offsets.map { PublishedRecord(offset: $0, timestamp: 0, key: nil, value: ByteBuffer(string: "value \($0)")) })
    }

    mutating func first() async -> PublishingEvent? { await events.next() }

    mutating func next(where isWanted: (PublishingEvent) -> Bool) async -> PublishingEvent? {
        while let event = await events.next() {
            if case .opened = event { continue }
            if isWanted(event) { return event }
            if case .broken = event { return event }
        }
        return nil
    }

    mutating func reason() async -> String? {
        guard case .broken(let reason)? = await next(where: { _ in false }) else { return nil }
        return reason
    }
}

@Test(.realTime) func recordsAreStoredWhenTheFilerHasThem() async throws {
    let seaweed = try await StandIn()
    defer { seaweed.close() }
    let publisher = seaweed.publisher()
    var (first, second) = (Listener(publisher, 0), Listener(publisher, 1))
    first.send(5..<300)
    second.send(0..<10)
    #expect(await first.next { $0 == .taken(before: 300) } == .taken(before: 300))
    #expect(await second.next { $0 == .taken(before: 10) } == .taken(before: 10))
    // The first file has no attribute that tells its numbers, the second has one.
    seaweed.write()
    #expect(await first.next { $0 == .stored(before: 300) } == .stored(before: 300))
    #expect(await second.next { $0 == .stored(before: 10) } == .stored(before: 10))
    first.send(300..<301)
    #expect(await first.next { $0 == .taken(before: 301) } == .taken(before: 301))
    seaweed.write()
    #expect(await first.next { _ in true } == .stored(before: 301))
    let openings = seaweed.disk.withLock { $0.openings }
    #expect(openings == 2)
}

@Test(.realTime) func everyCallOfABrokerHasAUserAgent() async throws {
    let seaweed = try await StandIn()
    defer { seaweed.close() }
    var listener = Listener(seaweed.publisher())
    listener.send(0..<1)
    #expect(await listener.next { $0 == .taken(before: 1) } == .taken(before: 1))
    let userAgents = seaweed.disk.withLock { $0.userAgents }
    #expect(userAgents == ["Martlet"])
}

@Test(.realTime) func morePartitionsThanAConnectionAllowsArePublished() async throws {
    let seaweed = try await StandIn(streamsMax: 8)
    defer { seaweed.close() }
    var patience = PublisherTimeouts.short
    (patience.callsPerConnection, patience.filerRequestsMax, patience.looking) = (4, 2, .seconds(1))
    let publisher = seaweed.publisher(patience)
    var listeners = (0..<24).map { Listener(publisher, Int32($0 % 2), topic: "t\($0 / 2)") }
    for listener in listeners { listener.send(0..<1) }
    for index in listeners.indices {
        let event = await listeners[index].next { _ in true }
        #expect(event == .taken(before: 1))
    }
    for listener in listeners { listener.stream.close() }
}

@Test(.realTime) func aMissingTopicIsMadeByTheFirstPartition() async throws {
    let seaweed = try await StandIn()
    defer { seaweed.close() }
    seaweed.disk.withLock { $0.hasTopic = false }
    let publisher = seaweed.publisher()
    var second = Listener(publisher, 1)
    second.send(0..<1)
    var first = Listener(publisher, 0)
    first.send(0..<1)
    #expect(await first.next { _ in true } == .taken(before: 1))
    let reported = await second.next { _ in true }
    #expect(reported == .taken(before: 1), "\(String(describing: reported))")
    #expect(seaweed.disk.withLock { $0.makings } == 1)
}

@Test(.realTime, arguments: [false, true])
func aBrokerGetsNoRequestAboutATopicUntilItHasFoundAFiler(hasTopic: Bool) async throws {
    let seaweed = try await StandIn()
    defer { seaweed.close() }
    seaweed.disk.withLock { disk in
        disk.hasTopic = hasTopic
        disk.checksUntilReady = 3
    }
    var patience = PublisherTimeouts.short
    patience.searching = .zero
    var impatient = Listener(seaweed.publisher(patience))
    impatient.send(0..<1)
    let failure = await impatient.next { _ in true }
    #expect(String(describing: failure).contains("it has not found a filer"))
    var listener = Listener(seaweed.publisher())
    listener.send(0..<1)
    #expect(await listener.next { _ in true } == .taken(before: 1))
    #expect(seaweed.disk.withLock { $0.hasCrashed } == false)
}

@Test(.realTime) func aSecondTopicWithTheSameDestinationIsToldToUseItsOwn() async throws {
    let seaweed = try await StandIn()
    defer { seaweed.close() }
    var patience = PublisherTimeouts.short
    patience.ending = .milliseconds(5)
    let publisher = seaweed.publisher(patience)
    var first = Listener(publisher)
    let opened = await first.first()
    var second = Listener(publisher)
    #expect(await second.reason()?.contains("another topic is published to a/b") == true)
    var moved = Listener(publisher, topic: "c")
    #expect(await moved.first() == opened)
    first.stream.close()
    moved.stream.close()
}

@Test(.realTime) func aTopicWithAnotherCountIsLeftAsItIs() async throws {
    let seaweed = try await StandIn()
    defer { seaweed.close() }
    var listener = Listener(seaweed.publisher(), 0, of: 3)
    #expect(await listener.reason()?.contains("a.b has 2 partitions, not 3") == true)
    #expect(seaweed.disk.withLock { $0.makings } == 0)
}

@Test(.realTime) func onlyTheGenerationThatWasPublishedToIsReplacedForAddedPartitions() async throws {
    let seaweed = try await StandIn()
    defer { seaweed.close() }
    seaweed.disk.withLock { $0.ranges = [0] }
    let (publisher, old) = (seaweed.publisher(), seaweed.disk.withLock { $0.generation })
    var stranger = Listener(publisher, 0, generation: old - 1)
    #expect(await stranger.reason()?.contains("a.b has 1 partitions, not 2") == true)
    var added = Listener(publisher, 1, namespace: "kafka")
    var first = Listener(publisher, 0, namespace: "kafka", generation: old)
    #expect(await first.first() == .opened(generation: old + 1, isEmpty: true))
    #expect(await added.first() == .opened(generation: old + 1, isEmpty: true))
    #expect(seaweed.disk.withLock { $0.makings } == 1)
}

@Test func addedPartitionsFollowTheExistingOnesWhichStayAsTheyAre() throws {
    func file(_ bounds: [Int]) -> String {
        let partitions = zip(bounds, bounds.dropFirst()).map { start, stop in
            #"{"leaderBroker":"b:1","partition":{"ringSize":2520,"rangeStart":\#(start),"rangeStop":\#(stop),"unixTimeNs":"17"}}"#
        }
        return #"{"retention":null,"brokerPartitionAssignments":[\#(partitions.joined(separator: ","))]}"#
    }
    let two = ByteBuffer(string: file([0, 1260, 2520]))
    let four = try #require(try AddedPartitions.configuration(two, extendedTo: 4))
    #expect(try Google_Protobuf_Struct(jsonUTF8Bytes: four) == Google_Protobuf_Struct(jsonString: file([0, 1260, 2520, 2521, 2522])))
    #expect(try AddedPartitions.configuration(two, extendedTo: 2) == nil)
    #expect(throws: CallFailure.self) { try AddedPartitions.configuration(ByteBuffer(string: "{}"), extendedTo: 2) }
}

@Test(.realTime, arguments: [false, true])
func anIdleStreamBreaksWhenItsTopicIsDeleted(isRecreated: Bool) async throws {
    let seaweed = try await StandIn()
    defer { seaweed.close() }
    var patience = PublisherTimeouts.short
    patience.checking = .milliseconds(20)
    var listener = Listener(seaweed.publisher(patience))
    let generation = seaweed.disk.withLock { $0.generation }
    #expect(await listener.first() == .opened(generation: generation, isEmpty: true))
    seaweed.disk.withLock { disk in
        if isRecreated { disk.generation += 1 } else { disk.hasTopic = false }
    }
    #expect(await listener.reason() == "SeaweedMQ's topic a/b was deleted or recreated")
}

@Test(
    .realTime,
    arguments: [
        (StandIn.Mood.refuses("not the leader"), "not the leader"), (.endsOpening(status: "14"), "unavailable: so it is"),
        (.endsStream(status: "2"), "error: so it is"), (.endsStream(status: "0"), "it ended the stream"),
        (.wantsToEnd, "it requested that the stream be closed"),
        (.dropsConnection, "the connection was lost"), (.numbersBackwards, "it assigned the invalid record number -5 after -1"),
        (.talksNonsense, "its response cannot be decoded"), (.isSilent, "has accepted no record for 0 s"),
    ])
func aStreamBreaksOnceAndSaysWhy(mood: StandIn.Mood, reason: String) async throws {
    let seaweed = try await StandIn()
    defer { seaweed.close() }
    seaweed.disk.withLock { $0.mood = mood }
    var patience = PublisherTimeouts.short
    if case .isSilent = mood { patience.taking = .milliseconds(50) }
    let publisher = seaweed.publisher(patience)
    var listener = Listener(publisher)
    listener.send(0..<3)
    let reported = await listener.reason() ?? "nothing"
    #expect(reported.contains(reason) && reported.contains("the broker at 127.0.0.1:"), "\(reported)")
    // The next one goes well, as soon as the broker does.
    seaweed.disk.withLock { $0.mood = .well }
    seaweed.stopClock()
    var next = Listener(publisher)
    next.send(0..<3)
    #expect(await next.next { $0 == .taken(before: 3) } == .taken(before: 3))
}

@Test(.realTime) func recordsThatAreNeverWrittenBreakTheStream() async throws {
    let seaweed = try await StandIn()
    defer { seaweed.close() }
    var patience = PublisherTimeouts.short
    patience.storing = .milliseconds(50)
    var listener = Listener(seaweed.publisher(patience))
    listener.send(0..<3)
    #expect(await listener.reason()?.contains("has written no record to the filer") == true)
}

@Test(.realTime) func aBrokerThatIsNotThereIsNamed() async throws {
    let seaweed = try await StandIn()
    let publisher = seaweed.publisher()
    try await seaweed.stop()
    var listener = Listener(publisher)
    let reported = await listener.reason() ?? "nothing"
    #expect(reported.hasPrefix("the broker at 127.0.0.1:") && reported.hasSuffix("cannot connect: connection refused"), "\(reported)")
}
