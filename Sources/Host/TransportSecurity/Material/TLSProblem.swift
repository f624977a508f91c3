/// Certificates, keys or settings that cannot be used, in words that name the file and what to do.
public struct TLSProblem: Error, Hashable, Sendable, CustomStringConvertible {
    public var description: String

    public init(_ description: String) { self.description = description }
}
