import NIOPosix

/// Runs a benchmark on dedicated event loops, and shuts them down afterwards.
enum BenchRun {
    static func on<Value: Sendable>(
        threads: Int, _ body: (MultiThreadedEventLoopGroup) async throws -> Value
    ) async throws -> Value {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: threads)
        do {
            let value = try await body(group)
            try await group.shutdownGracefully()
            return value
        } catch {
            try await group.shutdownGracefully()
            throw error
        }
    }
}
