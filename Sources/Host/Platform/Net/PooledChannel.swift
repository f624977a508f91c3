import Environment
import Glibc
package import NIOCore
import NetworkErrors
import Synchronization

/// A NIO channel for a connected socket on a ``PooledLoop``. NIO's own channels cannot change their thread.
///
/// It behaves like NIO's socket channel. Its options are `autoRead` and `allowRemoteHalfClosure`. With the latter there is one difference.
/// When the other end hangs up, NIO reads all remaining bytes at once. This channel reports a ``HangUp``, and leaves the bytes in the
/// kernel until the pipeline asks for them.
///
/// Its variables are confined to its loop, which is why it is `Sendable` without a lock.
package final class PooledChannel: Channel, ChannelCore, @unchecked Sendable {
    package struct Buffers: Sendable {
        let readBytesMin: Int
        let unsentBytesMax: Int

        /// - Parameters:
        ///   - readBytesMin: the read buffer of a socket that gets small messages. A busy one has four of 256 KiB.
        ///   - unsentBytesMax: above this the channel is not writable, until half of it is left.
        package init(readBytesMin: Int, unsentBytesMax: Int) {
            self.readBytesMin = readBytesMin
            self.unsentBytesMax = unsentBytesMax
        }
    }

    /// A user event: the other end will send nothing more. Bytes that it has sent may still follow.
    package struct HangUp {
        /// Nil if the other end may still receive. Otherwise all writes fail, and the channel closes after its last read.
        package let failure: (any Error)?
    }

    // After this many system calls or bytes, the loop's other sockets and tasks get their turn.
    private static let readsMax = 4
    private static let readBytesMax = 64 << 10
    private static let sendsMax = 16

    package let socket: ConnectedSocket
    package let allocator = ByteBufferAllocator()
    private let loop: PooledLoop
    private let unsentBytesMax: Int
    private let closed: EventLoopPromise<Void>
    private let active = Atomic(false)
    private let writable = Atomic(true)
    /// Set once, by the initializer.
    private var ownPipeline: ChannelPipeline?

    private var buffers: NIOPooledRecvBufferAllocator
    private var autoRead = true
    /// Whether the pipeline has requested bytes.
    private var wantsBytes = false
    /// Whether the kernel may have bytes. It does not report them again.
    private var mayHaveBytes = false
    /// Linux ends a read at TCP's urgent mark, although more bytes may be waiting.
    private var hasHadUrgentData = false
    private var isReadScheduled = false

    /// The errno of the first read or write that has failed. After a failed write, the pipeline may see only the end of the stream.
    private(set) var socketError: Int32?

    private var allowsHalfClosure = false
    /// Whether the other end has closed or reset the connection. Its last bytes may still be unread.
    package private(set) var hasPeerEnded = false
    /// Whether a half-closed socket has been read to its end.
    package private(set) var isInputClosed = false
    /// What has broken a connection whose last bytes are still being read.
    private var breakage: (any Error)?

    private var writes = SocketWrites()
    private var isSending = false
    private var isKernelBufferFull = false

    init(_ socket: ConnectedSocket, buffers: Buffers, on loop: PooledLoop) {
        self.socket = socket
        self.loop = loop
        unsentBytesMax = buffers.unsentBytesMax
        closed = loop.makePromise()
        let sizes = AdaptiveRecvByteBufferAllocator(minimum: buffers.readBytesMin, initial: buffers.readBytesMin, maximum: 256 << 10)
        self.buffers = NIOPooledRecvBufferAllocator(capacity: Self.readsMax, recvAllocator: sizes)
        ownPipeline = ChannelPipeline(channel: self)
    }

    package var pipeline: ChannelPipeline {
        guard let ownPipeline else { violated("a channel must have its pipeline") }
        return ownPipeline
    }

    package var eventLoop: any EventLoop { loop }
    package var closeFuture: EventLoopFuture<Void> { closed.futureResult }
    package var localAddress: SocketAddress? { socket.localAddress }
    package var remoteAddress: SocketAddress? { socket.remoteAddress }
    package var parent: (any Channel)? { nil }
    package var isActive: Bool { active.load(ordering: .relaxed) }
    package var isWritable: Bool { writable.load(ordering: .relaxed) }
    // swift-format-ignore: NoLeadingUnderscores
    package var _channelCore: any ChannelCore { self }

    // MARK: Calls from the loop

    func activate() {
        guard socket.isOpen else { return }
        active.store(true, ordering: .relaxed)
        pipeline.syncOperations.fireChannelRegistered()
        pipeline.syncOperations.fireChannelActive()
        send()
        if isActive, autoRead { pipeline.syncOperations.read() }
    }

    func handle(_ event: SocketEvent) {
        if event.isReadable || event.hasEnded { mayHaveBytes = true }
        if event.isUrgent { hasHadUrgentData = true }
        if event.hasEnded { notePeerEnded(failure: event.isBroken && allowsHalfClosure ? socket.takeError() : nil) }
        if event.isWritable, isKernelBufferFull {
            isKernelBufferFull = false
            send()
        }
        receive()
    }

    func resumeReading() {
        isReadScheduled = false
        receive()
    }

    func fail(_ error: any Error) {
        pipeline.syncOperations.fireErrorCaught(error)
        close0(error: error, mode: .all, promise: nil)
    }

    /// Closes the socket without asking the handlers. A TLS handler would wait for the other end to confirm the close.
    package func closeSocket() { close0(error: ChannelError.ioOnClosedChannel, mode: .all, promise: nil) }

    private func noteSocketError(_ error: any Error) { socketError = socketError ?? (error as? IOError)?.errnoCode }

    private func notePeerEnded(failure: (any Error)?) {
        let isNews = breakage == nil && (failure != nil || !hasPeerEnded)
        hasPeerEnded = true
        guard isNews, allowsHalfClosure, isActive else { return }
        if let failure {
            guard !isInputClosed else { return fail(failure) }
            breakage = failure
            for unsent in writes.removeAll() { unsent.fail(failure) }
            if isActive, !isWritable { setWritable(true) }
        }
        if isActive { pipeline.syncOperations.fireUserInboundEventTriggered(HangUp(failure: failure)) }
    }

    // MARK: Reading

    package func read0() {
        wantsBytes = true
        scheduleRead()
    }

    /// A pipeline that has paused still learns of the end of the stream, so that the connection is released. With half-closure it does so
    /// only once no byte precedes the end.
    private var canRead: Bool {
        guard isActive, mayHaveBytes, !isInputClosed else { return false }
        return wantsBytes || hasPeerEnded && !(allowsHalfClosure && socket.hasUnreadBytes)
    }

    private func scheduleRead() {
        guard canRead, !isReadScheduled else { return }
        isReadScheduled = true
        loop.scheduleRead(of: self)
    }

    private func receive() {
        if canRead, !isReadScheduled { readSome() }
        // All at once: a response that cannot be sent closes the channel, and would drop the remaining requests.
        while hasPeerEnded, !allowsHalfClosure, canRead { readSome() }
    }

    private func readSome() {
        wantsBytes = false
        let pipeline = pipeline.syncOperations
        var failure: (any Error)?
        do {
            var total = 0
            for _ in 0..<Self.readsMax where isActive && mayHaveBytes && total < Self.readBytesMax {
                guard let bytes = try readOnce() else { continue }
                total += bytes.readableBytes
                pipeline.fireChannelRead(NIOAny(bytes))
            }
        } catch {
            failure = error
        }
        // Before the error, because the TLS handler passes on its bytes only now.
        if isActive { pipeline.fireChannelReadComplete() }
        if let failure {
            noteSocketError(failure)
            return endInput(with: breakage ?? failure)
        }
        if isActive, autoRead, !wantsBytes { pipeline.read() }
        scheduleRead()
    }

    private func endInput(with error: any Error) {
        guard isActive else { return }
        guard !(error is IOError) else { return fail(error) }
        guard allowsHalfClosure else { return close0(error: error, mode: .all, promise: nil) }
        hasPeerEnded = true
        isInputClosed = true
        pipeline.syncOperations.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
    }

    private func readOnce() throws -> ByteBuffer? {
        var count = 0
        var code = Int32(0)
        let (buffer, _) = buffers.buffer(allocator: allocator) { buffer in
            buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: 0) { memory in
                count = recv(socket.descriptor, memory.baseAddress, memory.count, 0)
                code = errno
                return max(0, count)
            }
        }
        guard count != 0 else { throw ChannelError.eof }
        guard count > 0 else {
            guard code == EAGAIN || code == EINTR else { throw IOError(errnoCode: code, reason: "recv") }
            mayHaveBytes = code == EINTR
            return nil
        }
        buffers.record(actualReadBytes: count)
        // A read is short for one of three reasons: the end of the stream, the urgent mark, or an empty socket. The first two have events.
        // In the last case later bytes cause a new event, so the usual request needs no second system call.
        mayHaveBytes = buffer.writableBytes == 0 || hasPeerEnded || hasHadUrgentData
        return buffer
    }

    // MARK: Writing

    package func write0(_ data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard socket.isOpen, breakage == nil else {
            promise?.fail(breakage ?? ChannelError.ioOnClosedChannel)
            return
        }
        writes.add(unwrapData(data, as: IOData.self), promise: promise)
        if isWritable, writes.bytes > unsentBytesMax { setWritable(false) }
    }

    package func flush0() {
        writes.flush()
        send()
    }

    /// Promises and handlers may write, flush or close from within this.
    private func send() {
        guard !isSending else { return }
        isSending = true
        var calls = 0
        while isActive, writes.hasFlushed, !isKernelBufferFull {
            guard calls < Self.sendsMax else {
                return loop.execute {
                    self.isSending = false
                    self.send()
                }
            }
            calls += 1
            do {
                let complete = try writes.send(on: socket.descriptor)
                isKernelBufferFull = complete == nil
                for promise in complete ?? [] { promise.succeed() }
            } catch {
                noteSocketError(error)
                return loop.execute { self.end(afterFailedSend: error) }
            }
            if isActive, !isWritable, writes.bytes <= unsentBytesMax / 2 { setWritable(true) }
        }
        isSending = false
    }

    /// The other end may have sent requests or a TLS alert before it reset the connection.
    private func end(afterFailedSend error: any Error) {
        mayHaveBytes = true
        if NetworkErrorText.isDisconnect(error) { notePeerEnded(failure: error) }
        receive()
        if isActive, breakage == nil { fail(error) }
    }

    private func setWritable(_ value: Bool) {
        writable.store(value, ordering: .relaxed)
        pipeline.syncOperations.fireChannelWritabilityChanged()
    }

    package func close0(error: any Error, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        guard socket.isOpen, mode == .all else {
            promise?.fail(socket.isOpen ? ChannelError.operationUnsupported : ChannelError.alreadyClosed)
            return
        }
        socket.close()
        let wasActive = active.exchange(false, ordering: .relaxed)
        for unsent in writes.removeAll() { unsent.fail(error) }
        promise?.succeed()
        if wasActive {
            pipeline.syncOperations.fireChannelInactive()
            pipeline.syncOperations.fireChannelUnregistered()
        }
        // Later, because the caller may be one of the handlers.
        loop.execute {
            self.removeHandlers(pipeline: self.pipeline)
            self.closed.succeed()
        }
    }

    // MARK: Options

    private struct Options: NIOSynchronousChannelOptions {
        let channel: PooledChannel

        func setOption<Option: ChannelOption>(_ option: Option, value: Option.Value) throws {
            switch (option, value as? Bool) {
            case (is ChannelOptions.Types.AutoReadOption, let reads?): channel.setAutoRead(reads)
            case (is ChannelOptions.Types.AllowRemoteHalfClosureOption, let allows?): channel.allowHalfClosure(allows)
            default: throw ChannelError.operationUnsupported
            }
        }

        func getOption<Option: ChannelOption>(_ option: Option) throws -> Option.Value {
            if option is ChannelOptions.Types.AutoReadOption, let value = channel.autoRead as? Option.Value { return value }
            guard option is ChannelOptions.Types.AllowRemoteHalfClosureOption, let value = channel.allowsHalfClosure as? Option.Value else {
                throw ChannelError.operationUnsupported
            }
            return value
        }
    }

    private func setAutoRead(_ reads: Bool) {
        guard reads != autoRead else { return }
        autoRead = reads
        if reads { read0() } else { wantsBytes = false }
    }

    /// Once half-closure is turned off, an end of the stream that has arrived already closes the channel too.
    package func allowHalfClosure(_ allows: Bool) {
        allowsHalfClosure = allows
        guard !allows, hasPeerEnded else { return }
        mayHaveBytes = true
        isInputClosed = false
        scheduleRead()
    }

    package var syncOptions: (any NIOSynchronousChannelOptions)? { Options(channel: self) }

    package func setOption<Option: ChannelOption>(_ option: Option, value: Option.Value) -> EventLoopFuture<Void> {
        loop.submit { try Options(channel: self).setOption(option, value: value) }
    }

    package func getOption<Option: ChannelOption>(_ option: Option) -> EventLoopFuture<Option.Value> {
        loop.submit { try Options(channel: self).getOption(option) }
    }

    // MARK: The rest of ChannelCore

    package func localAddress0() throws -> SocketAddress { try Self.known(localAddress) }
    package func remoteAddress0() throws -> SocketAddress { try Self.known(remoteAddress) }

    private static func known(_ address: SocketAddress?) throws -> SocketAddress {
        guard let address else { throw ChannelError.ioOnClosedChannel }
        return address
    }

    package func register0(promise: EventLoopPromise<Void>?) { promise?.fail(ChannelError.operationUnsupported) }
    package func bind0(to: SocketAddress, promise: EventLoopPromise<Void>?) { promise?.fail(ChannelError.operationUnsupported) }
    package func connect0(to: SocketAddress, promise: EventLoopPromise<Void>?) { promise?.fail(ChannelError.operationUnsupported) }
    package func triggerUserOutboundEvent0(_: Any, promise: EventLoopPromise<Void>?) { promise?.fail(ChannelError.operationUnsupported) }

    // As in NIO, what passes the last handler is dropped.
    package func channelRead0(_ data: NIOAny) {}
    package func errorCaught0(error: any Error) {}
}
