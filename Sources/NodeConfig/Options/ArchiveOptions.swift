package import Environment
package import ObjectStorage

/// The object store for tiered storage. Credentials come from the same places as for the AWS tools, never from Martlet's own settings.
package struct ArchiveOptions: Equatable {
    package let address: StoreAddress
    package let credentials: StoreCredentials
    /// A PEM file with the CAs that may issue the store's certificate; nil for the system's trusted CAs.
    package let authorities: String?
    var warnings: [String] = []

    /// A client of the store. The caller closes it.
    package func openStore(clock: any Environment.Clock) -> S3Store {
        S3Store(address, credentials, authorities: authorities, clock: clock)
    }

    /// - Returns: nil if there is no archive.
    package static func read(_ settings: [Setting], environment: [String: String]) throws(ConfigurationError) -> ArchiveOptions? {
        func given(_ key: OwnKey) -> Setting? { settings.first { $0.key == key.rawValue } }
        func variable(_ names: String...) -> String? { names.lazy.compactMap { environment[$0] }.first { !$0.isEmpty } }
        guard let place = given(.archive), !place.value.isEmpty else {
            guard let idle = given(.archiveEndpoint) ?? given(.archiveRegion) else { return nil }
            throw ConfigurationError(idle, "\(idle.key) is set, but archive is not: \(OwnKey.archive.about.allowed)")
        }
        let name = variable("AWS_PROFILE") ?? "default"
        let home = variable("HOME") ?? ""
        let secrets = variable("AWS_SHARED_CREDENTIALS_FILE") ?? "\(home)/.aws/credentials"
        var warnings: [String] = []
        func profile(_ path: String) throws(ConfigurationError) -> StoreProfile {
            // The AWS tools also ignore missing files.
            guard !home.isEmpty || !path.hasPrefix("/.aws"), FileProblem(path) == nil else { return StoreProfile("", profile: name) }
            do throws(FileProblem) {
                return StoreProfile(try TextFile.read(path), profile: name)
            } catch {
                throw ConfigurationError(place, "\(path) cannot be read: \(error)")
            }
        }
        let (secret, common) = (try profile(secrets), try profile(variable("AWS_CONFIG_FILE") ?? "\(home)/.aws/config"))
        if secret["aws_secret_access_key"] != nil, FileProblem.isReadableByAll(secrets) {
            warnings.append("\(secrets) holds a secret, and every user on this machine can read it: chmod o-r \(secrets)")
        }
        let address: StoreAddress
        do throws(StoreAddress.Problem) {
            address = try StoreAddress(
                place.value,
                endpoint: given(.archiveEndpoint)?.value ?? variable("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") ?? common["endpoint_url"],
                region: given(.archiveRegion)?.value ?? variable("AWS_REGION", "AWS_DEFAULT_REGION") ?? common["region"])
        } catch {
            throw ConfigurationError(
                place, "\(place.key)=\(place.value) cannot be used: \(error); expected \(OwnKey.archive.about.allowed)")
        }
        let credentials: StoreCredentials
        if let id = variable("AWS_ACCESS_KEY_ID"), let key = variable("AWS_SECRET_ACCESS_KEY") {
            credentials = StoreCredentials(keyID: id, secret: key, sessionToken: variable("AWS_SESSION_TOKEN"))
        } else if let id = secret["aws_access_key_id"], let key = secret["aws_secret_access_key"] {
            credentials = StoreCredentials(keyID: id, secret: key, sessionToken: secret["aws_session_token"])
        } else {
            throw ConfigurationError(
                place,
                "the archive needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put them in \(secrets) under [\(name)]"
            )
        }
        return ArchiveOptions(address: address, credentials: credentials, authorities: variable("AWS_CA_BUNDLE"), warnings: warnings)
    }
}
