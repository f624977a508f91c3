import KafkaClient

/// Runs a check beside a command's work, with short timeouts. It has its own connections, because a node responds in order, and a request
/// that waits for tiered storage or the registry would delay the command's own.
func withSideClient<Value>(of client: KafkaClient, _ body: (KafkaClient) async throws -> Value) async throws -> Value {
    let patience = min(client.options.requestTimeout, .seconds(4))
    let side = client.sibling(retryTimeout: patience / 2, requestTimeout: patience)
    do {
        let value = try await body(side)
        await side.close()
        return value
    } catch {
        await side.close()
        throw error
    }
}
