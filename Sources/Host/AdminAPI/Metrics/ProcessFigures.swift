import Glibc

/// What this process uses, from `/proc`.
struct ProcessFigures: Sendable {
    /// User and system CPU time of all threads.
    var processorSeconds: Double
    var residentBytes: Int64
    var virtualBytes: Int64
    var descriptors: Int
    var descriptorsMax: UInt64

    /// Nil where there is no `/proc`.
    init?() {
        guard let stat = Self.read("/proc/self/stat") else { return nil }
        let fields = Self.fields(stat)
        func field(_ number: Int) -> Double? { fields[number].flatMap { Double($0) } }
        guard let user = field(14), let system = field(15), let virtual = field(23), let pages = field(24) else {
            return nil
        }
        let ticks = Double(sysconf(Int32(_SC_CLK_TCK)))
        processorSeconds = (user + system) / ticks
        virtualBytes = Int64(virtual)
        residentBytes = Int64(pages) * Int64(sysconf(Int32(_SC_PAGESIZE)))
        descriptors = Self.countDescriptors()
        var limit = rlimit()
        getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        descriptorsMax = UInt64(limit.rlim_cur)
    }

    /// Since Linux 6.2 the directory's size is the number of descriptors. Older kernels need a scan, of perhaps 100,000 entries.
    private static func countDescriptors() -> Int {
        let path = "/proc/self/fd"
        var status = stat()
        if stat(path, &status) == 0, status.st_size > 0 { return Int(status.st_size) }
        guard let directory = opendir(path) else { return 0 }
        defer { closedir(directory) }
        var count = 0
        while readdir(directory) != nil { count += 1 }
        // Exclude ".", ".." and the descriptor of this scan.
        return max(0, count - 3)
    }

    /// The process start time, in seconds since 1970. Computed once, because jitter between the clocks would look like a restart.
    static let startedAt: Double? = read("/proc/self/stat").flatMap { fields($0)[22] }.flatMap { Double($0) }.map { ticks in
        func seconds(_ clock: clockid_t) -> Double {
            var time = timespec()
            clock_gettime(clock, &time)
            return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
        }
        return seconds(CLOCK_REALTIME) - seconds(CLOCK_BOOTTIME) + ticks / Double(sysconf(Int32(_SC_CLK_TCK)))
    }

    /// The fields of a process's `stat`, by the numbers that proc(5) gives them, from the third on.
    private static func fields(_ stat: String) -> [Int: Substring] {
        // The second is the program's name in parentheses, and may hold anything.
        let rest = stat[(stat.lastIndex(of: ")") ?? stat.startIndex)...].split(separator: " ").dropFirst()
        return Dictionary(uniqueKeysWithValues: zip(3..., rest))
    }

    private static func read(_ path: String) -> String? {
        guard let file = fopen(path, "r") else { return nil }
        defer { fclose(file) }
        var bytes = [UInt8](repeating: 0, count: 4096)
        let count = fread(&bytes, 1, bytes.count, file)
        return String(decoding: bytes[..<count], as: UTF8.self)
    }
}
