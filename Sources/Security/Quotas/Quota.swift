/// A type of client quota, which limits a rate per second. The raw values are Kafka's names.
public enum Quota: String, CaseIterable, Sendable {
    /// Bytes of Produce requests.
    case producedBytes = "producer_byte_rate"
    /// Bytes of records in Fetch responses.
    case fetchedBytes = "consumer_byte_rate"
    /// The percentage of one core's time that is spent on the client's requests.
    case requestTime = "request_percentage"
    /// Partitions created and deleted (KIP-599).
    case partitionChanges = "controller_mutation_rate"
    /// New connections from one address (KIP-612).
    case connections = "connection_creation_rate"

    /// The quotas that apply to this type of entity.
    public static func all(for entity: QuotaEntity) -> [Quota] {
        entity.address == nil ? [.producedBytes, .fetchedBytes, .requestTime, .partitionChanges] : [.connections]
    }

    /// Kafka's error message for an invalid value; nil if the value is valid.
    public func objection(to value: Double) -> String? {
        guard !value.isNaN, value != .infinity else { return "Quota \(rawValue) must be a number" }
        guard value > 0 else { return "Quota \(rawValue) must be greater than 0" }
        let (most, type) = self == .connections ? (Double(Int32.max), "an INT") : (Double(Int64.max), "a LONG")
        switch self {
        case .requestTime, .partitionChanges: return nil
        case .producedBytes, .fetchedBytes, .connections:
            guard value <= most else { return "Proposed value for \(rawValue) is too large for \(type)." }
            return value == value.rounded() ? nil : "\(rawValue) cannot be a fractional value."
        }
    }

    /// The amount per second that a quota value of 1 allows. Request time is charged in seconds.
    var unit: Double { self == .requestTime ? 0.01 : 1 }
}
