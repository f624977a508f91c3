/// A budget for the work of validating produced batches.
///
/// The unit is one decompressed byte. The size of a compressed batch does not predict its cost, so validation stops when the allowance is
/// used up. The caller then repeats it on a thread where it may take longer.
public struct ValidationAllowance: Sendable {
    /// Compressing a byte costs about this many times as much as decompressing it.
    static let compressionCost = 8
    /// Checking this many received bytes costs about as much as decompressing one.
    static let receivedBytesPerUnit = 16
    /// The cost of setting up a decoder.
    static let decoderCost = 4096

    public private(set) var left: Int
    /// The total decompressed size of the batches. A batch that fails to decompress counts with its full limit.
    public internal(set) var decompressedBytes = 0

    public init(_ work: Int) { left = work }

    public static var unlimited: ValidationAllowance { ValidationAllowance(.max) }

    /// Deducts work before it is done.
    /// - Returns: false if too little is left.
    mutating func take(_ work: Int) -> Bool {
        guard work <= left else { return false }
        left -= work
        return true
    }

    /// Runs a decoder with a limit that the allowance covers.
    /// - Parameters:
    ///   - limit: the decompressed size above which the batch is invalid.
    ///   - cost: the work for each decompressed byte.
    ///   - decode: receives the limit that it must enforce.
    /// - Returns: nil if the allowance was used up first.
    mutating func attempt<Value>(
        limit: Int, cost: Int = 1, _ decode: (Int) throws(RecordsError) -> Value
    ) throws(RecordsError) -> Value? {
        guard take(Self.decoderCost) else { return nil }
        let allowed = min(limit, left / cost)
        do throws(RecordsError) {
            return try decode(allowed)
        } catch {
            left -= allowed * cost
            if case .tooLarge = error, allowed < limit { return nil }
            decompressedBytes += allowed
            throw error
        }
    }

    /// Deducts work that has already been done.
    mutating func spend(_ work: Int) { left -= min(left, work) }
}
