import Environment
import Glibc
import KafkaProtocol
import NIOCore
import NodeFixtures

/// `request-costs`: has a whole node serve one request of each size, for each API that takes lists, and marks where each begins and ends.
/// `scripts/measure/request-costs` counts the instructions in between. With the argument `common`, it serves only the ``CommonRequests``.
@main
struct RequestCosts {
    private static let sizes = [1000, 10_000]

    static func main() throws {
        try CommonRequests().serveAll()
        guard CommandLine.arguments.last != "common" else { return }
        for api in RequestSamples.all.keys.sorted() {
            guard let sample = RequestSamples.all[api] else { continue }
            let fixture = try NodeFixture()
            for size in sizes {
                let client = fixture.connect()
                let frame = try fixture.frame(sample.make(size), version: sample.version)
                fixture.serveBetweenMarks(frame, on: client)
                for _ in 0..<1000 where client.connection.requestsInFlight > 0 { fixture.advance(by: .milliseconds(5)) }
                precondition(client.output.takeFrame() != nil, "\(api) is answered")
                print(api, size)
            }
        }
    }
}

extension NodeFixture {
    func serveBetweenMarks(_ frame: ByteBuffer, on client: Client) {
        requestCostsMark()
        client.connection.received(frame, at: environment.clock.now)
        settle()
        requestCostsMark()
    }
}

/// valgrind writes down its counts whenever this is called. It does something, or nobody would call it.
@inline(never)
func requestCostsMark() { fflush(nil) }
