/// What a client would find different from SeaweedMQ in an imported topic. The source reports each as a setting of the topic, whose
/// value has the details.
package enum ImportDifference: String, CaseIterable, Sendable {
    /// The files have not all been listed yet.
    case unchecked
    /// Parquet files whose log files are gone.
    case parquetFiles
    /// Entries of a partition's directory that may have records, and that cannot be read.
    case unreadableFiles
    /// The Iceberg table that has the topic's older records.
    case table
    /// Partitions whose broker has assigned offsets that are in no file. Only an ``ImportEndCheck`` finds this.
    case brokerAhead
    /// Why an ``ImportEndCheck`` got no end offsets.
    case brokerSilent
    /// Earlier generations that the link's format leaves out.
    case generations
    /// Partitions whose records have other offsets after a broker's crash.
    case offsets
    /// Partitions that begin with the records of earlier generations.
    case earlierRecords
    /// Rows whose schemas do not determine the producer's bytes.
    case inexactRows
    /// Protobuf rows that a producer may have sent with or without message indexes.
    case protobufRows
    /// Rows that become JSON unless their subject has a schema at that time.
    case jsonRows
    /// Rows that become JSON, because of the link's format.
    case formerRows
    /// Rows of the gateway that wait for their schemas.
    case missingSchemas

    package var setting: String { "martlet.import.\(rawValue)" }

    /// The details for several files or partitions; nil for none.
    static func summary(_ items: [String]) -> String? {
        items.isEmpty ? nil : items.prefix(3).joined(separator: ", ") + (items.count > 3 ? " and \(items.count - 3) more" : "")
    }
}
