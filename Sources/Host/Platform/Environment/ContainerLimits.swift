import CChecksums
import Glibc

/// The processors and memory that this process may use, given its cgroup limits (v1 and v2) and its CPU affinity.
package struct ContainerLimits: Hashable, Sendable {
    /// At least 1; a quota of one and a half counts as two.
    package var processors: Int
    /// Never more than the machine has.
    package var memoryBytes: Int

    /// Reads the current limits, which can change while a container runs.
    package static func current() -> ContainerLimits {
        let machine = ContainerLimits(
            processors: Int(martlet_usable_processors()),
            memoryBytes: Int(sysconf(Int32(_SC_PHYS_PAGES))) * Int(sysconf(Int32(_SC_PAGESIZE))))
        return ContainerLimits(of: machine, read: read)
    }

    init(processors: Int, memoryBytes: Int) {
        self.processors = processors
        self.memoryBytes = memoryBytes
    }

    /// - Parameters:
    ///   - machine: the limits without any cgroup.
    ///   - read: returns the text of a file in `/proc` or `/sys`, or nil if it does not exist.
    init(of machine: ContainerLimits, read: (_ path: String) -> String?) {
        self = machine
        if let total = read("/proc/meminfo").flatMap(Self.memoryTotal) { memoryBytes = min(memoryBytes, total) }
        let groups = CgroupPlaces(groups: read("/proc/self/cgroup") ?? "", mounts: read("/proc/self/mountinfo") ?? "")
        // A cgroup is also bound by the limits of its ancestors.
        for directory in groups.directories {
            func file(_ name: String) -> String? { read(directory + "/" + name) }
            let quotas = [
                file("cpu.max").flatMap(Self.processors),
                file("cpu.cfs_quota_us").flatMap { quota in file("cpu.cfs_period_us").flatMap { Self.processors("\(quota) \($0)") } },
            ]
            // Above `memory.high`, the kernel does not kill the process, but throttles it until it stalls.
            let sizes = [file("memory.max"), file("memory.high"), file("memory.limit_in_bytes")].map { $0.flatMap(Self.bytes) }
            processors = quotas.compactMap { $0 }.reduce(processors, min)
            memoryBytes = sizes.compactMap { $0 }.reduce(memoryBytes, min)
        }
    }

    /// Parses a quota and a period in microseconds, such as `150000 100000`. Nil if unlimited, which is `max` (v2) or -1 (v1).
    static func processors(_ quotaAndPeriod: String) -> Int? {
        let numbers = quotaAndPeriod.split(whereSeparator: \.isWhitespace).map { Int($0) }
        guard numbers.count == 2, let quota = numbers[0], let period = numbers[1], quota > 0, period > 0 else { return nil }
        return (quota - 1) / period + 1
    }

    /// Nil for `max`, which means unlimited in v2. In v1, unlimited is a number larger than any machine's memory.
    static func bytes(_ limit: String) -> Int? {
        limit.split(whereSeparator: \.isWhitespace).first.flatMap { Int($0) }.flatMap { $0 > 0 ? $0 : nil }
    }

    /// The `MemTotal` of `/proc/meminfo`.
    static func memoryTotal(_ meminfo: String) -> Int? {
        let line = meminfo.split(separator: "\n").first { $0.hasPrefix("MemTotal:") }
        return line?.split(separator: " ").dropFirst().first.flatMap { Int($0) }.map { $0 * 1024 }
    }

    /// The text of a file in `/proc` or `/sys`; nil if it does not exist.
    static func read(_ path: String) -> String? {
        guard let file = fopen(path, "re") else { return nil }
        defer { fclose(file) }
        var text: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 16384)
        while case let count = fread(&piece, 1, piece.count, file), count > 0 { text += piece[..<count] }
        return String(decoding: text, as: UTF8.self)
    }
}
