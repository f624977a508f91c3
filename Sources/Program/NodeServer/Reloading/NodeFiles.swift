import Environment
import NIOPosix
import NodeConfig
import ObjectStorage
import Platform
import TransportSecurity

/// Collects the files that a node reloads, while the node is set up.
struct NodeFiles {
    private var all: [any Reloadable]

    init(_ tls: NodeTLS) {
        all = tls.all
        if let revocations = tls.revocations { all.append(revocations) }
    }

    mutating func add<Value>(_ files: ReloadedFiles<Value>) -> ReloadedFiles<Value> {
        all.append(files)
        return files
    }

    /// A token, key or password.
    mutating func addSecret(_ setting: String, _ what: String, path: String, read: @escaping @Sendable (String) throws -> String)
        -> ReloadedFiles<String>
    {
        add(ReloadedFiles(setting, paths: [path], keeping: "keeping the current \(what)", load: { _ in try read(path) }))
    }

    /// The store reads its credentials by itself, and keeps the previous ones if it must. This only reports that.
    mutating func addCredentials(of store: S3Store) {
        guard let file = store.credentialFile else { return }
        let flaw: @Sendable (()) -> NodeProblem? = { _ in
            guard file.isRejected else { return nil }
            return NodeProblem(
                .reloadFailed, "archive.credentials: keeping the current credentials: the object store rejects those in \(file.path)",
                remedy: "correct the file, or restore the previous one: the node reloads it at once. Do not restart the node until then")
        }
        all.append(
            ReloadedFiles<Void>(
                "archive.credentials", paths: [file.path], keeping: "keeping the current credentials", flaw: flaw,
                load: { _ in try file.check() }))
    }

    /// - Returns: the options, which now get the console's CAs and passwords from files that are watched.
    mutating func addFiles(of console: ConsoleOptions, tls: NodeTLS) -> ConsoleOptions {
        var console = console
        if case .tls(let listener)? = console.listener?.security, let authorities = console.authorities {
            if authorities == listener.files.authorities {
                console.dialler = { [contexts = tls[listener]] in try contexts.anonymousDialler() }
            } else {
                let files = add(.dialler(OwnKey.consoleCA.rawValue, authorities: authorities, password: console.authoritiesPassword))
                console.dialler = { try files.latest.get() }
            }
        }
        if let authorities = console.registry?.authorities {
            let files = add(.dialler(OwnKey.registryCA.rawValue, authorities: authorities))
            console.registry?.dialler = { try files.latest.get() }
        }
        if let path = console.registry?.login?.passwordFile {
            let file = addSecret(OwnKey.registryPasswordFile.rawValue, "password", path: path) { try PasswordText.read($0) }
            console.registry?.password = { try file.latest.get() }
        }
        return console
    }

    /// Reloads the files when they change and on SIGHUP, from now on. Nil if there are none.
    func watch(_ environment: any NodeEnvironment) -> FileWatcher? {
        guard !all.isEmpty else { return nil }
        let watcher = FileWatcher(all, environment: environment, lane: ThreadLane(name: "certificates"))
        watcher.start(on: MultiThreadedEventLoopGroup.singleton.next())
        Signals.onHangUp { watcher.forceReload() }
        return watcher
    }
}
