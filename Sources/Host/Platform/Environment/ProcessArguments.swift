import CLinuxFiles
import Glibc

/// The arguments of a process, which every user of the machine can read in the process list.
package enum ProcessArguments {
    private static let copyName = "martlet-arguments"
    /// The copy is made at the start, so it has one of the first descriptors.
    private static let descriptorsMax = 256

    /// Overwrites the ends of some arguments with asterisks. The originals stay in a file in memory, which only this user can open.
    /// - Parameter starts: for the index of each such argument, the offset of its first secret byte.
    /// - Returns: false if there is no such file. The arguments are hidden all the same.
    package static func hide(from starts: [Int: Int]) -> Bool {
        guard !starts.isEmpty else { return true }
        let original = Array(CommandLine.arguments.map { $0 + "\0" }.joined().utf8)
        for (index, start) in starts {
            guard let word = CommandLine.unsafeArgv[index], start < strlen(word) else { continue }
            memset(word + start, Int32(UInt8(ascii: "*")), strlen(word) - start)
        }
        let copy = memfd_create(copyName, martlet_close_on_exec)
        return copy >= 0 && write(copy, original, original.count) == original.count
    }

    /// The file that has a process's arguments as they were given, each followed by a zero byte.
    /// - Parameter process: its directory in `/proc`.
    package static func path(of process: String) -> String {
        let target = Array("/memfd:\(copyName)".utf8CString.dropLast())
        let copy = (0..<descriptorsMax).lazy.map { "\(process)/fd/\($0)" }.first { path in
            var link = [CChar](repeating: 0, count: target.count)
            return readlink(path, &link, target.count) == target.count && link == target
        }
        return copy ?? "\(process)/cmdline"
    }
}
