import Foundation
import Synchronization

extension S3Store {
    /// As many as the client has connections.
    private static let threadsMax = 64

    /// Hands out each number once.
    private final class Numbers: Sendable {
        let next = Atomic(0)
    }

    /// A request blocks its thread, so this starts threads of its own for as long as the work lasts.
    package func concurrently(_ count: Int, _ body: @escaping @Sendable (Int) -> Void) {
        let numbers = Numbers()
        let running = DispatchGroup()
        let work: @Sendable () -> Void = {
            while case let number = numbers.next.add(1, ordering: .relaxed).oldValue, number < count { body(number) }
        }
        for _ in 0..<max(0, min(count, Self.threadsMax) - 1) {
            running.enter()
            Thread.detachNewThread {
                work()
                running.leave()
            }
        }
        work()
        running.wait()
    }
}
