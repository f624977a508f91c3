import Environment
import Synchronization

/// The ``DiskTraffic`` of one disk, which all of its files add to. Thread-safe.
final class TrafficCounters: Sendable {
    private let written = Atomic<Int64>(0)
    private let writtenOut = Atomic<Int64>(0)

    var traffic: DiskTraffic { DiskTraffic(written: written.load(ordering: .relaxed), writtenOut: writtenOut.load(ordering: .relaxed)) }

    func noteWritten(_ bytes: Int) { written.wrappingAdd(Int64(bytes), ordering: .relaxed) }

    func noteWrittenOut(_ bytes: Int) { writtenOut.wrappingAdd(Int64(bytes), ordering: .relaxed) }
}
