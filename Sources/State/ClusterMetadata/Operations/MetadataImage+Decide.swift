import Environment

extension MetadataImage {
    /// Decides changes in order. Each succeeds or fails independently, and sees the effect of the earlier ones.
    /// - Parameter command: returns the command for a change, or nil if nothing changes.
    /// - Returns: an error or nil for each change.
    func decide<Change>(
        _ changes: [Change], validateOnly: Bool = false,
        _ command: (MetadataImage, Change) throws(OperationError) -> MetadataCommand?
    ) -> MetadataDecision<[OperationError?]> {
        var after = self
        var commands: [MetadataCommand] = []
        let outcomes = changes.map { change -> OperationError? in
            do throws(OperationError) {
                guard let decided = try command(after, change) else { return nil }
                after.replay(decided)
                commands.append(decided)
                return nil
            } catch {
                return error
            }
        }
        return MetadataDecision(validateOnly ? [] : commands, outcomes)
    }
}
