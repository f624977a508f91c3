package import AdminAPI
import ClusterTools
import DisplayText
import Foundation
import Gateway
import KafkaClient
import Logging
import NIOCore
import Synchronization

// Routes each console request to its page or change.

extension WebConsole: ConsoleBackend {
    package nonisolated func respond(_ request: ConsoleRequest) async -> ConsoleResponse {
        do {
            if let body = request.body { return .json(try await limited { try await self.post(Data(body.readableBytesView), request) }) }
            if request.name == "session" { return .json(try Self.json(await welcome(request))) }
            guard request.wantsEvents else { return .json(try await page(request)) }
            _ = try await admit(request)
            return .events(events(request))
        } catch {
            let problem = await problem(error, request)
            return .refusal(status: problem.status.rawValue, cause: problem.cause)
        }
    }

    private func problem(_ error: any Error, _ request: ConsoleRequest) -> ConsoleProblem {
        let problem = ConsoleProblem(error)
        // The cluster no longer accepts the session's password.
        if problem.status == .needsLogin { logOut(request) }
        return problem
    }

    private static func json(_ value: some Encodable) throws -> ByteBuffer {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .withoutEscapingSlashes
        return ByteBuffer(bytes: try encoder.encode(value))
    }

    private nonisolated func page(_ request: ConsoleRequest) async throws -> ByteBuffer {
        let guest = try await admit(request)
        return try await limited {
            try await guest.viewer.withClient { client in
                try Self.json(
                    await ConsolePages(client: client, guest: guest, query: ConsoleQuery(values: request.query)).page(request.name))
            }
        }
    }

    /// Streams updates of a page. Each update checks access again, so that a stream does not outlive its session or token.
    private nonisolated func events(_ request: ConsoleRequest) -> ConsoleResponse.Events {
        // The delay before the next update; nil when the stream has ended.
        let pause = Mutex<Duration?>(.zero)
        return {
            guard let wait = pause.withLock({ $0 }) else { return nil }
            do { try await Task.sleep(for: wait) } catch { return nil }
            let began = ContinuousClock.now
            var event = ByteBuffer()
            do {
                let page = try await self.page(request)
                event.writeString("event: page\ndata: ")
                event.writeImmutableBuffer(page)
                // An expensive page is updated less often.
                pause.withLock { $0 = min(max(.seconds(2), (.now - began) * 20), .seconds(6)) }
            } catch {
                let problem = await self.problem(error, request)
                event.writeString("event: problem\ndata: \(problem.status.rawValue) \(problem.cause.plain())")
                pause.withLock { $0 = problem.status == .needsLogin ? nil : .seconds(2) }
            }
            event.writeString("\n\n")
            return event
        }
    }

    private nonisolated func post(_ body: Data, _ request: ConsoleRequest) async throws -> ByteBuffer {
        switch request.name {
        case "login":
            let credentials = try JSONDecoder().decode(Credentials.self, from: body)
            do {
                let session = try await logIn(credentials, request)
                audit?.record(AuditEvent(loginOf: await user(ofSession: session), request, error: nil))
                return try Self.json(session)
            } catch {
                audit?.record(AuditEvent(loginOf: credentials.user, request, error: error))
                throw error
            }
        case "logout":
            await logOut(request)
            return try Self.json("logged out")
        case "schema-preview":
            let guest = try await admit(request)
            if let cause = guest.readOnly { throw ConsoleProblem(.forbidden, cause) }
            // It changes nothing, but a schema does not fit into a URL.
            let change = try JSONDecoder().decode(SchemaChange.self, from: body)
            return try Self.json(await guest.viewer.change { try await change.preview($0, as: guest) })
        default:
            let guest = try await admit(request)
            let result: Result<String, any Error>
            do { result = .success(try await perform(request.name, body, as: guest)) } catch { result = .failure(error) }
            audit?.record(AuditEvent(action: request, body, by: guest.user, result))
            return try Self.json(result.get())
        }
    }

    /// - Returns: a description of what was done.
    private nonisolated func perform(_ action: String, _ body: Data, as guest: Guest) async throws -> String {
        if let cause = guest.readOnly { throw ConsoleProblem(.forbidden, cause) }
        let change = try ConsoleChanges.read(action, body)
        let author = (guest.viewer.login?.user ?? (isOpen ? "an anonymous user" : "a user with the admin token")).plain()
        do {
            let done = try await guest.viewer.change { try await change.make($0, as: guest) }
            logger.info("console: \(author) \(done.plain())")
            return done
        } catch let partial as PartialChange {
            logger.info("console: \(author) \(partial.description.plain())")
            throw partial
        }
    }
}
