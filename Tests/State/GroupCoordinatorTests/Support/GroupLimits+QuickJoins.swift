import Environment

extension GroupLimits {
    /// The defaults, except that an empty group waits only 5 ms for a further member.
    static var quickJoins: GroupLimits {
        var limits = GroupLimits()
        limits.joinQuiet = .milliseconds(5)
        return limits
    }
}
