import Foundation

/// The `image` section of the configuration file that Martlet's container image ships. It holds defaults that everything else overrides,
/// and it turns on the search for the files and volumes that people mount into Kafka's images.
struct ContainerImage {
    private static let prefix = "image."
    /// The default data directories of Kafka's images, each with the highest mount point that counts as a volume for it.
    private static let dataDirectories = [
        ("/var/lib/kafka", "/var/lib/kafka/data"), ("/bitnami", "/bitnami/kafka/data"),
        ("/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs"), ("/tmp/kafka-logs", "/tmp/kafka-logs"),
    ]

    /// Whether the configuration file is the image's.
    private(set) var isPresent = false
    /// Whether the node runs in the image, but with another configuration file.
    private(set) var isReplaced = false
    /// The directory below which Kafka's images have their paths, without a slash at the end.
    private var root = ""
    private(set) var defaults: [Setting] = []

    /// Removes the section from the settings of a file.
    init(takenFrom file: inout [Setting]) throws(ConfigurationError) {
        for var setting in file where setting.key.hasPrefix(Self.prefix) {
            isPresent = true
            setting.key.removeFirst(Self.prefix.count)
            if setting.key == "root" {
                root = setting.value.hasSuffix("/") ? String(setting.value.dropLast()) : setting.value
            } else if OwnKey(rawValue: setting.key) != nil {
                defaults.append(setting)
            } else {
                throw ConfigurationError(setting, "\(Self.prefix)\(setting.key) is not a known setting")
            }
        }
        file.removeAll { $0.key.hasPrefix(Self.prefix) }
    }

    /// Keeps the image's addresses if another file has replaced the image's. On loopback, the node would be healthy but unreachable.
    /// The search for a data volume stays on too.
    mutating func restoreDefaults(from path: String?, own: [String: Setting]) throws(ConfigurationError) {
        guard !isPresent, let path, !path.isEmpty else { return }
        var shipped = try ConfigFile.read(path)
        let original = try ContainerImage(takenFrom: &shipped)
        isReplaced = true
        root = original.root
        if own[OwnKey.listen.rawValue] == nil { defaults = original.defaults }
    }

    /// Where an absolute path of Kafka's images is on this machine.
    func path(_ path: String) -> String { root + path }

    /// The first of these paths that exists.
    func find(_ paths: [String]) -> String? { paths.map(path).first { FileManager.default.fileExists(atPath: $0) } }

    /// The default data directory of one of Kafka's images, if a volume is mounted at or above it.
    func mountedDataDirectory() throws(ConfigurationError) -> Setting? {
        guard isPresent || isReplaced, let table = find(["/proc/self/mountinfo"]) else { return nil }
        let mounts: [Substring]
        do throws(FileProblem) {
            mounts = try TextFile.read(table).split(separator: "\n").compactMap { $0.split(separator: " ").dropFirst(4).first }
        } catch {
            throw ConfigurationError("\(table) cannot be read: \(error); set data-dir")
        }
        for (top, directory) in Self.dataDirectories {
            guard let mount = mounts.first(where: { $0.hasPrefix(top) && "\(directory)/".hasPrefix("\($0)/") }) else { continue }
            return Setting(key: OwnKey.dataDir.rawValue, value: path(directory), source: .file("the volume at \(mount)"))
        }
        return nil
    }
}
