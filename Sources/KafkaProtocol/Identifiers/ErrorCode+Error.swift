/// Lets a handler use the error code of its response as the failure of a `Result`.
extension ErrorCode: Error {}
