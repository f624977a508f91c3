/// The value of `seaweedmq.reset`, which moves the published offsets of some partitions: `ID:PARTITION=OFFSET,...`.
public struct PublishingReset: Hashable, Sendable, CustomStringConvertible {
    /// A partition applies a reset only if its id is higher than that of the last one.
    public var id: Int64
    /// By partition.
    public var offsets: [Int32: Int64]

    public init(id: Int64, offsets: [Int32: Int64]) {
        self.id = id
        self.offsets = offsets
    }

    /// - Returns: nil if the text is invalid.
    public init?(_ text: String) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 2, let id = Int64(parts[0]), id > 0, id < .max else { return nil }
        self.init(id: id, offsets: [:])
        for pair in parts[1].split(separator: ",", omittingEmptySubsequences: false) {
            let numbers = pair.split(separator: "=", omittingEmptySubsequences: false)
            guard numbers.count == 2, let partition = Int32(numbers[0]), let offset = Int64(numbers[1]), partition >= 0, offset >= 0 else {
                return nil
            }
            offsets[partition] = offset
        }
    }

    public var description: String { "\(id):" + offsets.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: ",") }
}
