import Environment
import Gateway

/// A client of a simulated cluster. Woken by its timer and by answers, it decides what to do next.
///
/// To add one: a class that conforms, made in `SimulatedWorld.addClients`; how many of it there are stands in ``Traffic``. One that speaks the
/// protocol asks through a ``ClientLink``, or through ``ClusterLinks`` if it needs the right node for each question, and gives its links to
/// ``link(_:)``.
protocol SimulatedClient: AnyObject {
    /// Something is due, or may be.
    func step(_ world: SimulatedWorld)
    /// Who it is.
    var principal: Principal { get }
    /// The answer to a ``ClientRequest``.
    func received(_ reply: SimulatedResponse, _ world: SimulatedWorld)
    /// Its end of a connection, if it has one of that number.
    func link(_ connection: UInt64) -> ClientLink?
    /// The faults are over and the run ends: begins nothing new.
    func finish()
    /// Nothing is under way.
    var isIdle: Bool { get }
    /// Answers that it got through connections.
    var answers: Int { get }
    /// At the end, when all is calm and every replica has everything: what only this client can check.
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
