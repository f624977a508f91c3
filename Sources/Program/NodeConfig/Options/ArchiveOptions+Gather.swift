extension ArchiveOptions {
    /// The configuration file of the packages.
    package static let packagedConfig = "/etc/martlet/martlet.yaml"

    /// The archive that flags, environment and a node's configuration file name together, in that order of precedence. The node's other
    /// settings are not checked, so the files that they name need not exist.
    /// - Parameter config: the file. If nil, that of `MARTLET_CONFIG`, or else ``packagedConfig`` if nothing else names an archive.
    package static func gather(
        config: String?, flags: [Setting], environment: [String: String] = Variables.ofProcess
    ) throws(ConfigurationError) -> ArchiveOptions? {
        var places = [flags, try EnvironmentSettings.read(environment).settings]
        let usesPackaged = !places.joined().contains { $0.key == OwnKey.archive.rawValue } && FileProblem(packagedConfig) == nil
        if let path = config ?? environment["MARTLET_CONFIG"] ?? (usesPackaged ? packagedConfig : nil) {
            places.append(try ConfigFile.read(path))
        }
        let resolved = try ConfigProviders.resolve(places, environment: environment) { $0.hasPrefix(OwnKey.archive.rawValue) }
        return try read(Array(resolved.joined()), environment: environment)
    }
}
