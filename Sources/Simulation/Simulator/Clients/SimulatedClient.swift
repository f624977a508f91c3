import Environment
import Gateway

/// A client of a simulated cluster, driven by its timer and by responses.
///
/// To add a client, write a conforming class, create it in `SimulatedWorld.addClients`, and put its count in ``Traffic``. A client that
/// speaks the Kafka protocol uses a ``ClientLink``, or ``ClusterLinks`` if it must route requests to specific nodes. It returns its links
/// from ``link(_:)``.
protocol SimulatedClient: AnyObject {
    /// Called when the client's timer fires. There may be nothing to do.
    func step(_ world: SimulatedWorld)
    /// The principal of the client's connections.
    var principal: Principal { get }
    /// Delivers the response to a ``ClientRequest``.
    func received(_ reply: SimulatedResponse, _ world: SimulatedWorld)
    /// The client's end of this connection; nil if it has no such connection.
    func link(_ connection: UInt64) -> ClientLink?
    /// Called when the faults are over and the run is ending. The client must not start new work.
    func finish()
    /// Whether the client has no work in progress.
    var isIdle: Bool { get }
    /// The number of responses received over connections.
    var answers: Int { get }
    /// Runs the client's own final checks, after the faults have stopped and every replica has caught up.
    func verify(_ world: SimulatedWorld) throws(SimulationFailure)
}

extension SimulatedClient {
    var principal: Principal { .anonymous }
    func received(_ reply: SimulatedResponse, _ world: SimulatedWorld) {
        violated("a client that sends no such request gets no such answer")
    }
    func link(_ connection: UInt64) -> ClientLink? { nil }
    var answers: Int { 0 }
    func verify(_ world: SimulatedWorld) throws(SimulationFailure) {}
}
