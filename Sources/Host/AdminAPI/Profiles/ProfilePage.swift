import Dispatch
import Foundation
import KafkaRecords
import NIOCore
import NIOHTTP1

/// Takes a profile for a request, and responds with it in pprof's format.
enum ProfilePage {
    static let secondsMax = 60
    private static let defaultSeconds = 10

    /// Calls `reply` exactly once, unless the loop shuts down first.
    static func respond(_ kind: Profiler.Kind, query: String?, on loop: any EventLoop, _ reply: @escaping @Sendable (AdminResponse) -> Void)
    {
        let given = query?.split(separator: "&").first { $0.hasPrefix("seconds=") }?.dropFirst("seconds=".count)
        guard let seconds = given.map({ Int($0) }) ?? defaultSeconds, (1...secondsMax).contains(seconds) else {
            return reply(.text(.badRequest, "seconds must be a whole number from 1 to \(secondsMax)"))
        }
        let profiler: Profiler
        do throws(Profiler.Failure) { profiler = try Profiler(kind) } catch { return reply(refusal(error)) }
        let start = Date()
        loop.scheduleTask(in: .seconds(Int64(seconds))) {
            // Not on the admin thread, which must keep responding to health checks.
            DispatchQueue.global().async { reply(finish(profiler, start: start, seconds: seconds)) }
        }
    }

    private static func finish(_ profiler: Profiler, start: Date, seconds: Int) -> AdminResponse {
        let message = profiler.finish().encoded(
            start: Int64(start.timeIntervalSince1970 * 1e9), nanoseconds: Int64(seconds) * 1_000_000_000)
        var body = ByteBuffer()
        do {
            try message.withUnsafeReadableBytes { try CompressionCodec.gzip.compress($0, into: &body) }
        } catch {
            return .text(.internalServerError, "the profile cannot be compressed: \(error)")
        }
        return AdminResponse(.ok, "application/octet-stream", body)
    }

    private static func refusal(_ failure: Profiler.Failure) -> AdminResponse {
        switch failure {
        case .busy: .text(.conflict, "another profile of this kind is being taken: try again when it has ended")
        case .unsupported:
            .text(.notImplemented, "this program cannot take memory profiles: use the one that `scripts/build martlet` links")
        case .system(let cause): .text(.internalServerError, "the profile cannot be started: \(cause)")
        }
    }
}
