import Synchronization

/// A ``TLSDialler`` that follows its files, so that a renewed certificate needs no restart. Thread-safe.
package final class ReloadingDialler: Sendable {
    private struct State {
        var dialler: TLSDialler
        /// Taken before the files were read.
        var stamps: [FileStamp?]
    }

    private let paths: [String]
    private let load: @Sendable () throws(TLSProblem) -> TLSDialler
    private let report: @Sendable (TLSProblem) -> Void
    private let state: Mutex<State>

    /// Reads the files; blocks on the disk.
    ///
    /// - Parameters:
    ///   - authorities: the file of the trusted CAs; nil: those of the system.
    ///   - identity: the client certificate and its key; nil: none.
    ///   - protocols: the application protocols to offer (ALPN).
    ///   - report: called once for each change that leaves the files unusable. The previous certificates then stay in use.
    package init(
        authorities: String?, identity: TLSFiles?, checksHostName: Bool, protocols: [String],
        report: @escaping @Sendable (TLSProblem) -> Void
    ) throws(TLSProblem) {
        let paths = (identity?.paths ?? []) + [authorities].compactMap(\.self)
        let load: @Sendable () throws(TLSProblem) -> TLSDialler = { () throws(TLSProblem) in
            try TLSDialler(
                authorities: authorities, password: nil, identity: identity, texts: [:], policy: nil, checksHostName: checksHostName,
                protocols: protocols)
        }
        let stamps = paths.map(FileStamp.init)
        let dialler = try load()
        self.paths = paths
        self.load = load
        self.report = report
        state = Mutex(State(dialler: dialler, stamps: stamps))
    }

    /// Checks the files, and reads them if they have changed.
    package var current: TLSDialler {
        state.withLock { state in
            let stamps = paths.map(FileStamp.init)
            guard stamps != state.stamps else { return state.dialler }
            state.stamps = stamps
            do throws(TLSProblem) { state.dialler = try load() } catch { report(error) }
            return state.dialler
        }
    }
}
