import Environment
import Glibc
package import NIOCore
import NetworkErrors
import Synchronization

/// A NIO channel for a connected socket on a ``PooledLoop``. NIO's own channels cannot change their thread.
///
/// It behaves like NIO's socket channel without half-closure. Its only option is `autoRead`.
/// Its variables are confined to its loop, which is why it is `Sendable` without a lock.
package final class PooledChannel: Channel, ChannelCore, @unchecked Sendable {
    package struct Buffers: Sendable {
        let readBytesMin: Int
        let unsentBytesMax: Int

        /// - Parameters:
        ///   - readBytesMin: the read buffer of a socket that gets small messages. A busy one has four of 256 KiB.
        ///   - unsentBytesMax: above this the channel is not writable, until half of it is left.
        package init(readBytesMin: Int, unsentBytesMax: Int) { (self.readBytesMin, self.unsentBytesMax) = (readBytesMin, unsentBytesMax) }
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
    private var hasPeerEnded = false
    private var isReadScheduled = false

    private var writes = SocketWrites()
    private var isSending = false
    private var isKernelBufferFull = false

    init(_ socket: ConnectedSocket, buffers: Buffers, on loop: PooledLoop) {
        (self.socket, self.loop, unsentBytesMax, closed) = (socket, loop, buffers.unsentBytesMax, loop.makePromise())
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
        if event.hasEnded { hasPeerEnded = true }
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

    // MARK: Reading

    package func read0() {
        wantsBytes = true
        scheduleRead()
    }

    /// A connection that the other end has closed is read to its end even if the pipeline has paused, so that it is released.
    private var canRead: Bool { isActive && mayHaveBytes && (wantsBytes || hasPeerEnded) }

    private func scheduleRead() {
        guard canRead, !isReadScheduled else { return }
        isReadScheduled = true
        loop.scheduleRead(of: self)
    }

    private func receive() {
        if canRead, !isReadScheduled { readSome() }
        // All at once: a response that cannot be sent closes the channel, and would drop the remaining requests.
        while hasPeerEnded, canRead { readSome() }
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
            if isActive, failure is IOError { pipeline.fireErrorCaught(failure) }
            return close0(error: failure, mode: .all, promise: nil)
        }
        if isActive, autoRead, !wantsBytes { pipeline.read() }
        scheduleRead()
    }

    private func readOnce() throws -> ByteBuffer? {
        var (count, code) = (0, Int32(0))
        let (buffer, _) = buffers.buffer(allocator: allocator) { buffer in
            buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: 0) { memory in
                (count, code) = (recv(socket.descriptor, memory.baseAddress, memory.count, 0), errno)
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
        // A short read has emptied the kernel's buffer, and later bytes cause a new event. An end that was reported already does not.
        mayHaveBytes = buffer.writableBytes == 0 || hasPeerEnded
        return buffer
    }

    // MARK: Writing

    package func write0(_ data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard socket.isOpen else {
            promise?.fail(ChannelError.ioOnClosedChannel)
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
                return loop.execute { self.end(afterFailedSend: error) }
            }
            if isActive, !isWritable, writes.bytes <= unsentBytesMax / 2 { setWritable(true) }
        }
        isSending = false
    }

    /// The other end may have sent requests or a TLS alert before it reset the connection.
    private func end(afterFailedSend error: any Error) {
        mayHaveBytes = true
        if NetworkErrorText.isDisconnect(error) { hasPeerEnded = true }
        receive()
        if isActive { fail(error) }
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
            guard option is ChannelOptions.Types.AutoReadOption, let reads = value as? Bool else { throw ChannelError.operationUnsupported }
            guard reads != channel.autoRead else { return }
            channel.autoRead = reads
            if reads { channel.read0() } else { channel.wantsBytes = false }
        }

        func getOption<Option: ChannelOption>(_ option: Option) throws -> Option.Value {
            guard option is ChannelOptions.Types.AutoReadOption, let value = channel.autoRead as? Option.Value else {
                throw ChannelError.operationUnsupported
            }
            return value
        }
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
