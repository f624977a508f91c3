/// Divides a limit among users, so that one user who fills it does not lock out the others.
///
/// One user may have half of the limit. The last eighth is reserved for users who have at most a 64th.
public enum FairShare {
    /// - Parameters:
    ///   - own: what the user would have after the request.
    ///   - total: what all users would have after it.
    public static func allows(own: Int, total: Int, limit: Int) -> Bool {
        guard own <= userMax(of: limit), total <= limit else { return false }
        return total <= unreserved(of: limit) || own <= limit / 64
    }

    static func userMax(of limit: Int) -> Int { limit / 2 }

    static func unreserved(of limit: Int) -> Int { limit - limit / 8 }
}
