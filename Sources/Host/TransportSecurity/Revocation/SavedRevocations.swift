import Environment

/// A ``RevocationLedger`` in the data directory, as two files of lists in DER. Earlier releases ignore them.
struct SavedRevocations: Sendable {
    private static let listsPath = "revocation-lists"
    private static let withheldPath = "revocation-lists.withheld"
    /// Exists from a start with `accept-revocation-lists` until the next start without it.
    private static let acceptedPath = "revocation-lists.accepted"
    private static let bytesMax = 256 << 20
    private static let subject = JobSubject.named("the saved revocation lists")

    private let environment: any NodeEnvironment
    private let watch: JobWatch
    /// Whether the files in `tls.crl` replace the saved lists at this start.
    let areReplaced: Bool
    /// How the operator makes the node accept `tls.crl` as it is.
    let acceptanceAdvice: String

    /// Blocks.
    /// - Parameter accepts: the setting `accept-revocation-lists`. It counts for one start, so that a node whose operator has forgotten it
    ///   admits no revoked key later.
    init(_ environment: any NodeEnvironment, accepts: Bool) throws(TLSProblem) {
        self.environment = environment
        watch = environment.watchStateFile()
        acceptanceAdvice =
            accepts
            ? "restart the node once without --accept-revocation-lists, and then once with it"
            : "restart the node once with --accept-revocation-lists"
        do throws(DiskError) {
            let wasUsed = try environment.disk.exists(Self.acceptedPath)
            if wasUsed, !accepts { try environment.disk.remove(Self.acceptedPath) }
            areReplaced = accepts && !wasUsed
        } catch {
            throw TLSProblem("the saved revocation lists cannot be opened: \(error)")
        }
        guard accepts, !areReplaced else { return }
        environment.log(.warning, "accept-revocation-lists has no effect, because the last start had it too: first start once without it")
    }

    /// Blocks.
    /// - Throws: if a file is damaged, because the node could otherwise admit revoked certificates.
    func load() throws(TLSProblem) -> RevocationLedger {
        RevocationLedger(lists: try read(Self.listsPath), withheld: try read(Self.withheldPath))
    }

    /// Blocks.
    /// - Returns: false if it must be repeated.
    func save(_ ledger: RevocationLedger) -> Bool {
        do throws(DiskError) {
            for (path, lists) in [(Self.listsPath, ledger.lists), (Self.withheldPath, ledger.withheld)] {
                if lists.isEmpty {
                    try environment.disk.removeIfThere(path)
                } else {
                    try environment.disk.replace(path, with: lists.flatMap(\.der))
                }
            }
            if areReplaced { try environment.disk.replace(Self.acceptedPath, with: []) }
            watch.noteSuccess(of: Self.subject)
            return true
        } catch {
            watch.noteOutcome(of: Self.subject, diskError: error)
            return false
        }
    }

    private func read(_ path: String) throws(TLSProblem) -> [RevocationList] {
        do {
            guard try environment.disk.exists(path) else { return [] }
            return try RevocationList.all(in: try environment.disk.contents(path, max: Self.bytesMax) ?? [], path: path)
        } catch {
            throw TLSProblem(
                "the data directory's copy of the revocation lists cannot be read: \(error). Check that tls.crl is complete and "
                    + "current, and \(acceptanceAdvice)")
        }
    }
}
