import Environment

extension NodeEnvironment {
    /// For a job of the archive that uploads no records. Its errors are whole sentences.
    func watchArchiveUpkeep(patience: Duration = .zero) -> JobWatch {
        watch(.archiveUpkeep, patience: patience) { subject, cause in
            NodeProblem(
                .notArchived, cause ?? "a request to the object store for \(subject) has not ended",
                remedy: "check the node's archive settings, and that the store accepts uploads and deletions; "
                    + "then run `martlet archive flush`")
        }
    }
}
