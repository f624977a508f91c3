import ClusterMetadata
import Platform

extension ServeOptions {
    /// Releases up to 0.2.0 created all files world-readable, beginning with the lock file.
    private static func exposedData(_ directory: String) -> [String] {
        guard FileProblem.isSearchableByAll(directory), FileProblem.isReadableByAll("\(directory)/\(PosixDisk.lockName)") else { return [] }
        return ["\(directory) holds records and SCRAM keys, and every user on this machine can read them: chmod o-rwx \(directory)"]
    }

    /// Files with passwords or tokens in them that everybody on the machine can read.
    private static func exposedFiles(_ settings: [Setting]) -> [String] {
        let files = settings.compactMap { setting -> String? in
            if setting.isSecret, setting.unresolvedValue == nil, case .file(let path) = setting.source { path } else { nil }
        }
        return Set(files).sorted().filter(FileProblem.isReadableByAll).map {
            "\($0) holds a secret, and every user on this machine can read it: chmod o-r \($0)"
        }
    }

    /// What flags, environment, file and the variables of Kafka's images say together, in that order of precedence.
    ///
    /// - Parameter config: the file; that of `MARTLET_CONFIG` if nil.
    package static func gather(
        config: String?, flags: [Setting], environment: [String: String] = Variables.ofProcess
    ) throws(ConfigurationError) -> ServeOptions {
        var file: [Setting] = []
        if let path = config ?? environment["MARTLET_CONFIG"] { file = try ConfigFile.read(path) }
        var image = try ContainerImage(takenFrom: &file)
        let (variables, unknown) = try EnvironmentSettings.read(environment)
        let written = [flags, variables, file]
        let merged = try SettingReader(written).settings
        try image.restoreDefaults(from: environment[Variables.containerDefaults], own: merged)
        let kafka = try ImageSettings(environment, own: written, image: image)
        let earlier = try EarlierData(kafka.ownPlaces + kafka.places)
        // A node that has run alone before keeps doing so.
        if let error = kafka.missingPeers, !earlier.exists { throw error }
        var options = try ServeOptions(places: earlier.places)
        options.replacesKafka = kafka.describesBroker || (image.isReplaced && config?.hasSuffix(".properties") == true)
        options.isInContainer = image.isPresent || image.isReplaced
        options.warnings += kafka.warnings + earlier.warnings
        if let error = kafka.missingPeers { options.warnings.append("this node keeps running alone, because it has data: \(error)") }
        options.warnings += unknown.map(EnvironmentSettings.warning)
        try options.placeEphemeralData(environment)
        options.warnings += exposedFiles(options.given) + exposedData(options.dataDirectory)
        options.node.firstUsers = try FirstUser.read(options.given).map { [$0] } ?? []
        for (name, password) in kafka.firstUsers where !options.node.firstUsers.contains(where: { $0.name == name }) {
            options.node.firstUsers.append(.salted(name: name, password: password))
        }
        options.queue = try QueueOptions.read(options.given)
        options.archive = try ArchiveOptions.read(options.given, environment: environment)
        options.warnings += options.archive?.warnings ?? []
        return options
    }
}
