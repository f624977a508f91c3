import KafkaProtocol

/// A type that peer messages can contain. `Schemas/Peers` defines the encodings, from which schema-compiler generates `Layouts`.
protocol PeerCoded {
    /// - Parameter version: the version of the peer protocol that both ends speak.
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError)
    /// A value that the version cannot represent marks the output as unwritable. Do not send such a value until all nodes support it.
    func write(to writer: inout WireWriter, version: Int16)
}
