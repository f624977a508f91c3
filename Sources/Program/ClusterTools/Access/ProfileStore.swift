import Foundation
package import NodeConfig

/// A user's profiles. Each is a client properties file `profiles/NAME.properties`, and the file `current-profile` has one's name.
package struct ProfileStore {
    private static let suffix = ".properties"

    /// Nil if the process has no home directory.
    private let directory: String?

    package init(environment: [String: String] = Variables.ofProcess) {
        // The XDG specification says to ignore a relative path.
        let bases = [environment["XDG_CONFIG_HOME"], environment["HOME"].flatMap { $0.isEmpty ? nil : $0 + "/.config" }]
        directory = bases.compactMap { $0 }.first { $0.hasPrefix("/") }.map { $0 + "/martlet" }
    }

    // MARK: Profiles

    package func path(of name: String) throws(ConfigurationError) -> String {
        guard Self.isValid(name) else {
            throw ConfigurationError(
                "'\(name)' is not a profile name: use up to 64 ASCII letters, digits, '.', '_' and '-', and begin with a letter or digit")
        }
        return try root() + "/profiles/" + name + Self.suffix
    }

    /// Sorted.
    package func names() throws -> [String] {
        guard let directory, access(directory + "/profiles", F_OK) == 0 else { return [] }
        return try FileManager.default.contentsOfDirectory(atPath: directory + "/profiles")
            .filter { $0.hasSuffix(Self.suffix) }.map { String($0.dropLast(Self.suffix.count)) }.filter(Self.isValid).sorted()
    }

    /// - Throws: also if other users can read the profile's secrets, or can redirect it to another server.
    package func read(_ name: String) throws -> ClientProperties {
        let path = try existingPath(of: name)
        let properties = try ClientPropertiesFile(path: path).properties()
        var status = stat()
        guard stat(path, &status) == 0 else { throw ConfigurationError("\(path) cannot be read: \(FileProblem.system(errno))") }
        let isReadable = status.st_mode & (S_IRGRP | S_IROTH) != 0
        let isWritable = status.st_mode & S_IWOTH != 0
        guard !isWritable, !(isReadable && properties.hasSecrets) else {
            throw ConfigurationError("other users can \(isWritable ? "change" : "read the secrets in") profile \(name): chmod 600 \(path)")
        }
        return properties
    }

    package func exists(_ name: String) throws(ConfigurationError) -> Bool { access(try path(of: name), F_OK) == 0 }

    package func write(_ properties: ClientProperties, as name: String) throws {
        let path = try path(of: name)
        let text = ClientPropertiesFile.text(of: properties)
        let saved = try ClientPropertiesFile(text: text, path: path).properties()
        guard !properties.usesSASL || saved[.password] == properties[.password] else {
            throw ConfigurationError("the password has characters that a profile cannot hold: use --password-file")
        }
        try replace(path, with: text)
    }

    package func delete(_ name: String) throws {
        let path = try existingPath(of: name)
        guard unlink(path) == 0 else { throw ConfigurationError("\(path) cannot be deleted: \(FileProblem.system(errno))") }
    }

    // MARK: The current profile

    package var hasCurrent: Bool { directory.map { access($0 + "/current-profile", F_OK) == 0 } ?? false }

    package func current() throws(ConfigurationError) -> String? {
        guard hasCurrent else { return nil }
        let path = try root() + "/current-profile"
        do throws(FileProblem) {
            return try TextFile.read(path).trimmingCharacters(in: .whitespacesAndNewlines)
        } catch {
            throw ConfigurationError("\(path) cannot be read: \(error)")
        }
    }

    package func setCurrent(_ name: String?) throws(ConfigurationError) {
        let path = try root() + "/current-profile"
        if let name { return try replace(path, with: name + "\n") }
        guard unlink(path) == 0 || errno == ENOENT else {
            throw ConfigurationError("\(path) cannot be deleted: \(FileProblem.system(errno))")
        }
    }

    // MARK: Files

    private static func isValid(_ name: String) -> Bool {
        name.wholeMatch(of: #/[A-Za-z0-9][A-Za-z0-9._-]{0,63}/#.matchingSemantics(.unicodeScalar)) != nil
    }

    private func root() throws(ConfigurationError) -> String {
        guard let directory else { throw ConfigurationError("profiles need a home directory: set HOME or XDG_CONFIG_HOME") }
        return directory
    }

    private func existingPath(of name: String) throws -> String {
        if try exists(name) { return try path(of: name) }
        let near = Spelling.suggestion(for: name, among: try names())
        throw ConfigurationError("there is no profile \(name)\(near.isEmpty ? "; `martlet profile list` shows the existing ones" : near)")
    }

    /// Replaces a file in one step. No other user can read it at any time.
    private func replace(_ path: String, with text: String) throws(ConfigurationError) {
        var temporary = Array((path + ".XXXXXX").utf8CString)
        var isCreated = false
        do {
            try FileManager.default.createDirectory(
                atPath: (path as NSString).deletingLastPathComponent, withIntermediateDirectories: true,
                attributes: [.posixPermissions: 0o700])
            // The file gets the mode 600.
            let descriptor = mkstemp(&temporary)
            guard descriptor >= 0 else { throw FileProblem.system(errno) }
            isCreated = true
            let handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
            try handle.write(contentsOf: Data(text.utf8))
            try handle.synchronize()
            guard rename(temporary, path) == 0 else { throw FileProblem.system(errno) }
        } catch {
            if isCreated { unlink(temporary) }
            throw ConfigurationError("\(path) cannot be written: \(ErrorText.cause(of: error))")
        }
    }
}
