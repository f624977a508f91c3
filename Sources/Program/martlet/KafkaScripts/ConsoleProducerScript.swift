import ClusterMetadata
import Foundation
import KafkaClient

/// It always waits for all replicas, which satisfies `--sync` and every value of `acks`.
enum ConsoleProducerScript: KafkaScript {
    static let name = "kafka-console-producer"
    static let options = """
        bootstrap-server|broker-list= topic= command-config|producer.config= command-property|producer-property= reader-property|property=
        reader-config= compression-codec? sync request-required-acks= max-block-ms=
        """

    static func run(_ arguments: ScriptArguments) async throws {
        let connection = try ScriptConnection(arguments)
        try connection.reject("transactional.id", "partitioner.class", "partitioner.ignore.keys", "interceptor.classes")
        let parser = try ScriptLineParser(
            topic: try arguments.required("topic"), properties: try arguments.properties("reader-property", file: "reader-config"))
        let codec = try arguments.value("compression-codec") ?? connection.properties[TopicConfigs.compressionType.name] ?? "none"
        guard let compression = codec.isEmpty ? .gzip : CompressionCodec.allCases.first(where: { "\($0)" == codec }) else {
            throw ScriptError.usage("The compression codec \(codec) is not none, gzip, snappy, lz4 or zstd")
        }
        try await connection.withClient(milliseconds: try arguments.number("max-block-ms", atLeast: Int32(0))) { client in
            var options = ProducerOptions(compression: compression)
            options.retryTimeout = client.options.retryTimeout
            options.batchBytesMax = connection.properties["max.request.size"].flatMap { Int($0) } ?? options.batchBytesMax
            let producer = KafkaProducer(client, options: options)
            do {
                try await sendInput(parser, producer)
                await producer.close()
            } catch {
                await producer.close()
                throw error
            }
        }
    }

    private static func sendInput(_ parser: ScriptLineParser, _ producer: KafkaProducer) async throws {
        var parser = parser
        var input = LineReader(descriptor: STDIN_FILENO)
        while true {
            if isatty(STDIN_FILENO) == 1, isatty(STDOUT_FILENO) == 1 { Console.write(Data(">".utf8)) }
            guard let lines = try input.next() else { return }
            // The lines before a malformed one are sent.
            var records: [ProducerRecord] = []
            let parsing = Result { for line in lines { records.append(try parser.record(line)) } }
            if !records.isEmpty { try await producer.send(records) }
            try parsing.get()
        }
    }
}
