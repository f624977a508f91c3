import Environment
import Gateway
import KafkaProtocol
import NIOCore
import NodeFixtures

/// `CoreConnections` with a scripted server, and connections with scripted outputs.
final class ConnectionsFixture {
    let environment = ScriptedEnvironment()
    let server = ScriptedServer()
    let limits: ConnectionLimits
    let budget: NodeBudget
    let connections: CoreConnections
    var now = Instant.origin

    init(_ limits: ConnectionLimits = ConnectionLimits()) {
        self.limits = limits
        budget = NodeBudget(bytesMax: limits.nodeRequestBytesInFlightMax, cores: environment.cores)
        connections = CoreConnections(core: 0, environment: environment, limits: limits, budget: budget, server: server)
    }

    func connect(from address: String = "198.51.100.7") -> (connection: Connection, output: ScriptedOutput) {
        let output = ScriptedOutput(highWatermark: limits.answerBytesMax)
        let connection = connections.open(remote: "\(address):4242", listener: ListenerName("PLAINTEXT"), output: output, at: now)
        output.connection = connection
        return (connection, output)
    }

    func turn() { _ = connections.endTurn(at: now) }

    /// Turns until nothing asks for another.
    func settle() {
        for _ in 0..<10_000 {
            let wakes = environment.scriptedCores.wakes
            turn()
            if environment.scriptedCores.wakes == wakes { return }
        }
        preconditionFailure("the connections ask for turns without end")
    }
}
