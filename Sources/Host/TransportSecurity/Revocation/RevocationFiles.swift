/// The contents of the files in `tls.crl`, of which each listener may have its own.
struct RevocationFiles: Sendable {
    private(set) var lists: [RevocationList] = []
    /// The CAs that each file was checked against.
    private var authorities: [TLSFiles: [DecodedCertificate]] = [:]

    /// Reads the files, and returns what keeps them up to date; nil if there are none. Blocks on the disk.
    static func follow(_ all: [TLSFiles]) -> ReloadedFiles<RevocationFiles>? {
        let paths = Set(all.compactMap(\.revocationLists)).sorted()
        guard !paths.isEmpty else { return nil }
        return ReloadedFiles(
            "tls.crl", paths: paths, keeping: "the new revocation lists cannot be used, so the current ones stay in use",
            load: { try RevocationFiles(paths, of: all, replacing: $0) })
    }

    private init(_ paths: [String], of all: [TLSFiles], replacing current: RevocationFiles?) throws {
        for path in paths {
            let found = try RevocationList.all(in: TLSMaterial.read(path, [:]), path: path)
            for files in all where files.revocationLists == path {
                let trusted = try Self.authorities(of: files, otherwise: current?.authorities[files])
                if let forged = found.first(where: { $0.isForged(among: trusted) }) {
                    throw TLSProblem("\(forged.name) in \(path) was not signed by that CA")
                }
                authorities[files] = trusted
            }
            lists += found
        }
    }

    private static func authorities(of files: TLSFiles, otherwise previous: [DecodedCertificate]?) throws -> [DecodedCertificate] {
        guard let path = files.authorities else { return [] }
        do {
            return try TrustStore(TLSMaterial.authorities(path, password: files.authoritiesPassword, texts: files.texts)).all
        } catch {
            // The reload of the certificates reports that file.
            guard let previous else { throw error }
            return previous
        }
    }
}
