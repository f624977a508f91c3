import Glibc

/// Reads the resource use of a local process from `/proc`.
package struct ProcessMeter: Sendable {
    package struct Sample: Sendable {
        /// The CPU time of all threads in user mode.
        package var userSeconds: Double
        /// The CPU time of all threads in kernel mode.
        package var systemSeconds: Double
        /// Resident anonymous memory in bytes. It excludes the page cache and mapped files.
        package var anonymousBytes: Int64

        package var cpuSeconds: Double { userSeconds + systemSeconds }
    }

    package struct Unreadable: Error, CustomStringConvertible {
        package let path: String
        package var description: String { "cannot read \(path): is a process with that id running on this machine?" }
    }

    package let pid: Int32

    package init(pid: Int32) { self.pid = pid }

    /// This process.
    package static var own: ProcessMeter { ProcessMeter(pid: getpid()) }

    package func sample() throws(Unreadable) -> Sample {
        let stat = try read("/proc/\(pid)/stat")
        // The second field is the program's name in parentheses, and may contain any character.
        let fields = stat[(stat.lastIndex(of: ")") ?? stat.startIndex)...].split(separator: " ")
        // utime and stime are fields 14 and 15; the parenthesis ends field 2.
        guard fields.count > 13, let user = Double(fields[12]), let system = Double(fields[13]) else {
            throw Unreadable(path: "/proc/\(pid)/stat")
        }
        let status = try read("/proc/\(pid)/status")
        let line = status.split(separator: "\n").first { $0.hasPrefix("RssAnon:") }
        guard let kilobytes = line?.split(whereSeparator: { $0 == " " || $0 == "\t" }).dropFirst().first.flatMap({ Int64($0) }) else {
            throw Unreadable(path: "/proc/\(pid)/status")
        }
        let ticks = Double(sysconf(Int32(_SC_CLK_TCK)))
        return Sample(userSeconds: user / ticks, systemSeconds: system / ticks, anonymousBytes: kilobytes * 1024)
    }

    private func read(_ path: String) throws(Unreadable) -> String {
        let descriptor = open(path, O_RDONLY)
        guard descriptor >= 0 else { throw Unreadable(path: path) }
        defer { close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: 16 << 10)
        var length = 0
        while length < bytes.count {
            let count = bytes.withUnsafeMutableBytes { Glibc.read(descriptor, $0.baseAddress! + length, $0.count - length) }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { break }
            length += count
        }
        return String(decoding: bytes[..<length], as: UTF8.self)
    }
}
