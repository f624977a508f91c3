import Environment
import Foundation
import Synchronization
import TextCoding

/// The file from which a store reloads its credentials, or the token for them. Remembers the last keys from it that the store has
/// accepted, so that wrong keys in the file do not stop the uploads. Thread-safe.
package final class CredentialFile: Sendable {
    package struct Unusable: Error, CustomStringConvertible { package let description: String }

    private struct State {
        var accepted: StoreCredentials?
        /// Keys from the file that the store rejects while it accepts the previous ones.
        var rejected: StoreCredentials?
    }

    package let path: String
    /// Nil if the file holds a token.
    private let profile: String?
    private let state = Mutex(State())

    /// Nil if the source has no file.
    init?(_ source: CredentialSource) {
        switch source {
        case .file(let path, let profile, _):
            self.path = path
            self.profile = profile
        case .webIdentity(_, _, _, let path), .container(_, _, let path?):
            self.path = path
            profile = nil
        case .fixed, .container, .instance: return nil
        }
    }

    /// Whether requests use previous keys, because the store rejects those that are in the file now. May block on the disk.
    package var isRejected: Bool {
        guard let rejected = state.withLock({ $0.rejected }), let profile, case .success(let text) = Self.read(path) else { return false }
        return StoreProfile(text, profile: profile).credentials == rejected
    }

    /// Throws if the file has no keys, or no token. Blocks on the disk.
    package func check() throws(Unusable) {
        let text = try Self.read(path).get()
        guard !text.allSatisfy(\.isWhitespace) else { throw Unusable(description: "\(path) is empty") }
        if let profile, StoreProfile(text, profile: profile).credentials == nil {
            throw Unusable(description: "\(path) has no keys under [\(profile)]")
        }
    }

    /// Sends a request again with the previous keys, if the store has rejected new ones.
    /// - Parameter response: to a request with `credentials`.
    func fallBack(
        after response: StoreResponse, with credentials: StoreCredentials,
        resend: (StoreCredentials) throws(ObjectStoreError) -> StoreResponse
    ) throws(ObjectStoreError) -> StoreResponse {
        guard profile != nil else { return response }
        if response.status < 300 { state.withLock { $0 = State(accepted: credentials) } }
        guard response.rejectsCredentials, let previous = state.withLock({ $0.accepted }), previous != credentials else { return response }
        let second = try resend(previous)
        guard !second.rejectsCredentials else {
            state.withLock { $0 = State() }
            return response
        }
        state.withLock { $0.rejected = credentials }
        return second
    }

    /// Blocks on the disk.
    static func read(_ path: String) -> Result<String, Unusable> {
        guard let data = FileManager.default.contents(atPath: path) else {
            return .failure(Unusable(description: "\(path) cannot be read"))
        }
        do { return .success(try WrittenText.decode(Array(data))) } catch {
            return .failure(Unusable(description: "\(path) cannot be read: \(error)"))
        }
    }
}
