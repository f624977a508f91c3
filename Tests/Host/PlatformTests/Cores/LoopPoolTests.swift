import Glibc
import NIOCore
import TestTraits
import Testing

@testable import Platform

@Suite(.realTime, .timeLimit(.minutes(2))) struct LoopPoolTests {
    @Test func blockedCoresHoldUpNeitherTheLastCoreNorThePeers() async throws {
        let (pool, disk) = (LoopPool(cores: 3, processors: 1), Semaphore())
        for core in pool.cores[..<2] { core.execute { disk.wait() } }
        #expect(try await pool.cores[2].scheduleTask(in: .milliseconds(1)) { pool.cores[2].inEventLoop }.futureResult.get())
        pool.cores[2].execute { disk.wait() }
        #expect(try await pool.peers.submit { pool.peers.inEventLoop && !pool.cores[2].inEventLoop }.get())
        for _ in pool.cores { disk.signal() }
        try await pool.shutdown()
    }

    @Test func busyLoopsGetAllProcessorsAndGiveThemBack() async throws {
        let pool = LoopPool(cores: 16, processors: 4)
        let loads = pool.cores.map { $0.scheduleRepeatedTask(initialDelay: .zero, delay: .zero) { _ in usleep(1000) } }
        while pool.threadsWanted < 4 { try await Task.sleep(for: .milliseconds(10)) }
        #expect(pool.threadsWanted <= 4)
        for load in loads { load.cancel() }
        while pool.threadsWanted > 1 { try await Task.sleep(for: .milliseconds(10)) }
        try await pool.shutdown()
    }

    @Test func aShutdownFailsTheTimersThatAreLeft() async throws {
        let pool = LoopPool(cores: 1, processors: 1)
        let timer = pool.peers.scheduleTask(in: .hours(1)) {}
        let failure = await withCheckedContinuation { (done: CheckedContinuation<any Error, Never>) in
            timer.futureResult.whenFailure { done.resume(returning: $0) }
            Task { try await pool.shutdown() }
        }
        #expect(failure as? EventLoopError == .shutdown)
    }
}
