import Environment
import NIOCore
import NIOHTTP1
import Synchronization

@testable import ObjectStorage

/// A transport whose responses a test chooses, and a clock that only pauses advance. It opens no socket.
final class ScriptedStore: StoreTransport, Environment.Clock {
    /// Gets the request, and the number of requests before it.
    typealias Script = @Sendable (StoreRequest, Int) throws(ObjectStoreError) -> StoreResponse

    private let script: Script
    private let state = Mutex<(requests: [StoreRequest], pauses: [Duration], now: Instant)>(([], [], .origin))

    init(_ script: @escaping Script) { self.script = script }

    var requests: [StoreRequest] { state.withLock { $0.requests } }
    var pauses: [Duration] { state.withLock { $0.pauses } }
    var now: Instant { state.withLock { $0.now } }
    /// Begins at 2026-12-24T21:00:00Z.
    var wallTime: WallTime { WallTime(milliseconds: 1_798_146_000_000 + (now - .origin).milliseconds) }

    func advance(by duration: Duration) { state.withLock { $0.now = $0.now + duration } }

    func send(_ request: StoreRequest) throws(ObjectStoreError) -> StoreResponse {
        let number = state.withLock { state in
            state.requests.append(request)
            return state.requests.count - 1
        }
        return try script(request, number)
    }

    func close() {}

    func open(_ change: (inout StoreSettings) -> Void = { _ in }) throws -> S3Store {
        var settings = StoreSettings(
            try StoreAddress("s3://b/p", endpoint: "http://store.invalid", region: nil), .fixed(StoreCredentials(keyID: "id", secret: "s")))
        change(&settings)
        return S3Store(settings, transport: self, clock: self) { [self] pause in
            state.withLock { $0.pauses.append(pause) }
            advance(by: pause)
        }
    }
}

extension StoreResponse {
    init(_ status: Int, _ text: String = "", _ headers: HTTPHeaders = [:]) {
        self.init(status: status, headers: headers, content: ByteBuffer(string: text))
    }

    init(_ status: Int, code: String) { self.init(status, "<Error><Code>\(code)</Code></Error>") }
}
