/// Finds the cgroup directories that limit this process's processors and memory.
struct CgroupPlaces {
    /// The directories of the process's cgroups, and of their ancestors that are mounted.
    private(set) var directories: [String] = []

    /// - Parameters:
    ///   - groups: `/proc/self/cgroup`: `0::/system.slice/martlet.service` (v2), `4:memory:/docker/1f0c` (v1).
    ///   - mounts: `/proc/self/mountinfo`.
    init(groups: String, mounts: String) {
        let groups = groups.split(separator: "\n").map { $0.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false) }
        for mount in mounts.split(separator: "\n") {
            let fields = mount.split(separator: " ")
            // The number of fields before the dash varies. The type, the source and the options follow it.
            guard let dash = fields.dropFirst(6).firstIndex(of: "-"), fields.count > dash + 3 else { continue }
            let options = fields[dash + 3].split(separator: ",")
            let group = groups.first { group in
                guard group.count == 3 else { return false }
                switch fields[dash + 1] {
                case "cgroup2": return group[0] == "0" && group[1].isEmpty
                case "cgroup": return group[1].split(separator: ",").contains { ["cpu", "memory"].contains($0) && options.contains($0) }
                default: return false
                }
            }
            guard let group else { continue }
            add(group: group[2], root: fields[3], mountedAt: fields[4])
        }
    }

    private mutating func add(group: Substring, root: Substring, mountedAt place: Substring) {
        // In a container the mount may begin at the container's own group, while /proc/self/cgroup has the group's whole path on the host.
        let below = root == "/" ? group : group.hasPrefix(root) ? group.dropFirst(root.count) : ""
        var directory = String(place)
        directories.append(directory)
        for name in below.split(separator: "/") {
            // The cgroup is outside the mounted subtree.
            if name == ".." { return }
            directory += "/" + name
            directories.append(directory)
        }
    }
}
