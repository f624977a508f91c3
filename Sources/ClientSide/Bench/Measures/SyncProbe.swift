import Glibc

/// Measures the minimum cost of a durable append: a write at the end of a file, then `fdatasync`. Run on a server's disk, it shows how much
/// of the server's latency is due to the disk.
package final class SyncProbe {
    package struct Failure: Error, Sendable, CustomStringConvertible {
        package let description: String
    }

    private let descriptor: Int32
    private let path: String
    private let bytes: [UInt8]
    package private(set) var latencies = LatencyHistogram()

    /// Creates a file in `directory`. The file is deleted when the probe is released.
    ///
    /// - Parameter byteCount: the size of each append.
    package init(directory: String, byteCount: Int) throws(Failure) {
        path = "\(directory)/martlet-bench-probe-\(getpid())"
        bytes = [UInt8](repeating: 0x61, count: max(1, byteCount))
        descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND, 0o600)
        guard descriptor >= 0 else {
            throw Failure(description: "cannot create \(path): \(String(cString: strerror(errno))); name a directory on the server's disk")
        }
    }

    deinit {
        close(descriptor)
        unlink(path)
    }

    /// Appends and syncs once, and records the duration.
    package func run() throws(Failure) {
        let start = Self.now()
        guard write(descriptor, bytes, bytes.count) == bytes.count, fdatasync(descriptor) == 0 else {
            throw Failure(description: "cannot write \(path): \(String(cString: strerror(errno)))")
        }
        latencies.record(nanoseconds: Self.now() - start)
    }

    private static func now() -> Int64 {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }
}
