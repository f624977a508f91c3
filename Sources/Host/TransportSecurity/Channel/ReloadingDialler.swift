/// A ``TLSDialler`` that follows its files, so that a renewed certificate needs no restart.
package typealias ReloadingDialler = ReloadedFiles<TLSDialler>

extension ReloadedFiles where Value == TLSDialler {
    /// Reads the files; blocks on the disk. New files replace them if they pass a ``TLSTrial``.
    ///
    /// - Parameters:
    ///   - name: with which messages begin.
    ///   - authorities: the file of the trusted CAs; nil: those of the system.
    ///   - password: that of `authorities`, if it is a store.
    ///   - identity: the client certificate and its key; nil: none.
    ///   - protocols: the application protocols to offer (ALPN).
    package static func dialler(
        _ name: String, authorities: String?, password: String? = nil, identity: TLSFiles? = nil, checksHostName: Bool = true,
        protocols: [String] = []
    ) -> ReloadingDialler {
        @Sendable func trial(of dialler: TLSDialler) -> TLSTrial {
            var trial = TLSTrial(certificateFile: identity?.certificate, authoritiesFile: authorities)
            trial.tryAsClient(dialler.configuration)
            return trial
        }
        return ReloadingDialler(
            name, paths: (identity?.paths ?? []) + [authorities].compactMap(\.self),
            keeping: "the new certificates cannot be used, so the current ones stay in use",
            load: { current in
                let dialler = try TLSDialler(
                    authorities: authorities, password: password, identity: identity, texts: [:], policy: nil,
                    checksHostName: checksHostName, protocols: protocols)
                if let current { try trial(of: dialler).requireNoWorse(than: trial(of: current)) }
                return dialler
            })
    }
}
