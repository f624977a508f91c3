package import Environment
package import ObjectStorage

/// The object store for tiered storage. Keys come from the same places as for the AWS tools, never from Martlet's own settings.
package struct ArchiveOptions: Equatable {
    package let store: StoreSettings
    var warnings: [String] = []

    package var address: StoreAddress { store.address }

    /// A client of the store. The caller closes it.
    package func openStore(clock: any Environment.Clock) -> S3Store { S3Store(store, clock: clock) }

    /// - Returns: nil if there is no archive.
    package static func read(_ settings: [Setting], environment: [String: String]) throws(ConfigurationError) -> ArchiveOptions? {
        var reader = ArchiveReader(settings: settings, variables: environment.filter { !$0.value.isEmpty })
        guard let place = reader.given(.archive) else {
            guard let idle = OwnKey.allCases.filter({ $0.rawValue.hasPrefix("archive.") }).compactMap(reader.given).first else {
                return nil
            }
            throw ConfigurationError(idle, "\(idle.key) is set, but archive is not: \(OwnKey.archive.allowed)")
        }
        let store = try reader.readStore(at: place)
        return ArchiveOptions(store: store, warnings: reader.warnings)
    }
}

/// Combines the `archive` settings with the variables and files of the AWS tools.
private struct ArchiveReader {
    let settings: [Setting]
    let variables: [String: String]
    var warnings: [String] = []

    private var profileName: String { variables["AWS_PROFILE"] ?? variables["AWS_DEFAULT_PROFILE"] ?? "default" }
    private var configPath: String { variables["AWS_CONFIG_FILE"] ?? "\(home)/.aws/config" }
    private var home: String { variables["HOME"] ?? "" }

    func given(_ key: OwnKey) -> Setting? { settings.first { $0.key == key.rawValue }.flatMap { $0.value.isEmpty ? nil : $0 } }

    mutating func readStore(at place: Setting) throws(ConfigurationError) -> StoreSettings {
        let address = try readAddress(place)
        var store = StoreSettings(address, try readCredentials(for: address, place))
        store.authorities = variables["AWS_CA_BUNDLE"]
        if let setting = given(.archiveEncryption) {
            store.encryption = StoreEncryption(rawValue: setting.value)
            guard store.encryption != nil else { throw ConfigurationError(setting, allowed: OwnKey.archiveEncryption.allowed) }
        }
        if let setting = given(.archiveKMSKey) {
            guard store.encryption?.usesKMS == true else {
                throw ConfigurationError(setting, "\(setting.key) needs \(OwnKey.archiveEncryption.rawValue)=aws:kms")
            }
            store.kmsKey = setting.value
        }
        if let setting = given(.archiveProxy) {
            store.proxy = StoreProxy(setting.value)
            guard store.proxy != nil else { throw ConfigurationError(setting, allowed: OwnKey.archiveProxy.allowed) }
        }
        return store
    }

    private func readAddress(_ place: Setting) throws(ConfigurationError) -> StoreAddress {
        let common = try readProfile(configPath, place)
        let chosen = given(.archiveAddressing)
        guard let style = StoreAddress.Style(rawValue: chosen?.value ?? common["s3.addressing_style"] ?? "auto") else {
            let allowed = OwnKey.archiveAddressing.allowed
            throw chosen.map { ConfigurationError($0, allowed: allowed) }
                ?? ConfigurationError(place, "addressing_style in \(configPath) must be \(allowed)")
        }
        // An empty setting selects Amazon S3, whatever the variables say.
        let named = settings.first { $0.key == OwnKey.archiveEndpoint.rawValue }?.value
        let endpoint: String? = named ?? variables["AWS_ENDPOINT_URL_S3"] ?? variables["AWS_ENDPOINT_URL"]
        let region: String? = given(.archiveRegion)?.value ?? variables["AWS_REGION"] ?? variables["AWS_DEFAULT_REGION"]
        do throws(StoreAddress.Problem) {
            return try StoreAddress(
                place.value, endpoint: endpoint ?? common.endpoint(of: "s3"), region: region ?? common["s3.region"] ?? common["region"],
                style: style)
        } catch {
            throw ConfigurationError(
                place, "\(place.key)=\(place.value) cannot be used: \(error); expected \(OwnKey.archive.allowed)")
        }
    }

    private mutating func readCredentials(for address: StoreAddress, _ place: Setting) throws(ConfigurationError) -> CredentialSource {
        guard let setting = given(.archiveCredentials), setting.value != "keys" else { return try readKeys(place) }
        let profile = try readProfile(configPath, place)
        do throws(StoreAddress.Problem) {
            switch setting.value {
            case "web-identity": return try .webIdentity(variables, for: address, profile: profile)
            case "container": return try .container(variables)
            case "instance": return try .instance(variables)
            default: break
            }
        } catch {
            throw ConfigurationError(setting, "\(setting.key)=\(setting.value) cannot be used: \(error)")
        }
        throw ConfigurationError(setting, allowed: OwnKey.archiveCredentials.allowed)
    }

    private mutating func readKeys(_ place: Setting) throws(ConfigurationError) -> CredentialSource {
        var path = variables["AWS_SHARED_CREDENTIALS_FILE"] ?? "\(home)/.aws/credentials"
        var inFile = try readProfile(path, place).credentials
        if inFile == nil, let inConfig = try readProfile(configPath, place).credentials {
            path = configPath
            inFile = inConfig
        }
        if inFile != nil, FileProblem.isReadableByAll(path) {
            warnings.append("\(path) holds a secret, and every user on this machine can read it: chmod o-r \(path)")
        }
        if let id = variables["AWS_ACCESS_KEY_ID"], let key = variables["AWS_SECRET_ACCESS_KEY"] {
            return .fixed(StoreCredentials(keyID: id, secret: key, sessionToken: variables["AWS_SESSION_TOKEN"]))
        }
        if let inFile { return .file(path: path, profile: profileName, initial: inFile) }
        throw ConfigurationError(
            place,
            "the archive needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put them in \(path) under [\(profileName)]"
                + "; to use a role, set \(OwnKey.archiveCredentials.rawValue) to web-identity, container or instance")
    }

    private func readProfile(_ path: String, _ place: Setting) throws(ConfigurationError) -> StoreProfile {
        // The AWS tools also ignore missing files.
        guard !home.isEmpty || !path.hasPrefix("/.aws"), FileProblem(path) == nil else { return StoreProfile("", profile: profileName) }
        do throws(FileProblem) {
            return StoreProfile(try TextFile.read(path), profile: profileName)
        } catch {
            throw ConfigurationError(place, "\(path) cannot be read: \(error)")
        }
    }
}
