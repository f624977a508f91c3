package import TransportSecurity

/// Where a schema registry is, and how to authenticate to it. The web console and `martlet consume` share these options.
package struct RegistryOptions: Sendable {
    /// What to call each option in an error message: its setting, or its flag.
    package typealias Names = (url: String, user: String, passwordFile: String, ca: String)

    /// As it was given, for messages. It has no credentials.
    package let url: String
    package let server: HostPort
    /// What precedes the paths of the REST API, without a final slash.
    package let basePath: String
    package let isSecure: Bool
    /// For HTTP basic authentication.
    package let login: (user: String, passwordFile: String)?
    /// A file with the CAs that may issue the registry's certificate; nil for the system's trusted CAs.
    package let authorities: String?
    /// Sets up TLS. It reads the CAs on each call, unless a node replaces it.
    package var dialler: @Sendable () throws -> TLSDialler
    /// Returns the password of ``login``. It reads the file on each call, unless a node replaces it.
    package var password: @Sendable () throws -> String

    /// Nil if no option is set. Errors never quote the URL, which may hold a password.
    package init?(url: String?, user: String?, passwordFile: String?, ca: String?, names: Names) throws(ConfigurationError) {
        guard let url else {
            let given = [(user, names.user), (passwordFile, names.passwordFile), (ca, names.ca)].first { $0.0 != nil }
            if let given { throw ConfigurationError("\(given.1) needs \(names.url)") }
            return nil
        }
        guard !url.contains("@") else {
            throw ConfigurationError("\(names.url) must not contain credentials: use \(names.user) and \(names.passwordFile)")
        }
        guard case .server(let server, var path, let isSecure)? = TokenKeyOptions.place(url), !path.contains("?"), !url.contains(",") else {
            throw ConfigurationError("\(names.url): expected one URL without a query, such as http://localhost:8081 or https://HOST/PATH")
        }
        while path.hasSuffix("/") { path.removeLast() }
        guard (user == nil) == (passwordFile == nil) else { throw ConfigurationError("set both \(names.user) and \(names.passwordFile)") }
        guard user?.contains(":") != true else {
            throw ConfigurationError("\(names.user) must not contain a colon: the password belongs in \(names.passwordFile)")
        }
        guard ca == nil || isSecure else { throw ConfigurationError("\(names.ca) needs an https URL in \(names.url)") }
        if let ca, let problem = FileProblem(ca) { throw ConfigurationError("\(names.ca): \(ca) cannot be read: \(problem)") }
        if let passwordFile, let problem = FileProblem(passwordFile) {
            throw ConfigurationError("\(names.passwordFile): \(passwordFile) cannot be read: \(problem)")
        }
        self.url = url
        self.server = server
        basePath = path
        self.isSecure = isSecure
        authorities = ca
        dialler = { try TLSDialler(authorities: ca) }
        password = { try passwordFile.map { try PasswordText.read($0) } ?? "" }
        login = user.flatMap { user in passwordFile.map { (user, $0) } }
    }
}
