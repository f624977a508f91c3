import Environment
import Foundation
import NIOCore
import NIOHTTP1
import Testing

@testable import ObjectStorage

/// No test here opens a socket.
struct CredentialTests {
    private static func document(_ keyID: String, expires: String = "2026-12-24T22:00:00Z") -> StoreResponse {
        StoreResponse(200, #"{"AccessKeyId": "\#(keyID)", "SecretAccessKey": "s", "Token": "t", "Expiration": "\#(expires)"}"#)
    }

    private let container = CredentialSource.container(url: "http://127.0.0.1:1/c", token: "secret", tokenFile: nil)

    private func withFile(_ body: (_ path: String, _ write: (String) throws -> Void) throws -> Void) throws {
        let url = FileManager.default.temporaryDirectory.appendingPathComponent("martlet-credentials-\(UUID())")
        try body(url.path) { try Data($0.utf8).write(to: url) }
        try FileManager.default.removeItem(at: url)
    }

    @Test func aRotatedFileIsReadAgainAndAHalfWrittenOneIsIgnored() throws {
        try withFile { path, write in
            let script = ScriptedStore { _, _ in StoreResponse(500) }
            let source = CredentialSource.file(path: path, profile: "p", initial: StoreCredentials(keyID: "old", secret: "s"))
            let provider = CredentialProvider(source, transport: script, clock: script)
            try write("[p]\naws_access_key_id=new\n")
            #expect(try provider.credentials().keyID == "old")
            try write("[p]\naws_access_key_id=new\naws_secret_access_key=s\n")
            script.advance(by: .seconds(1))
            #expect(try provider.credentials().keyID == "new")
        }
    }

    @Test func keysThatTheStoreRejectsAreReportedAndThePreviousOnesServe() throws {
        try withFile { path, write in
            let old = StoreCredentials(keyID: "old", secret: "s")
            let wrong = StoreCredentials(keyID: "wrong", secret: "s")
            let file = try #require(CredentialFile(.file(path: path, profile: "p", initial: old)))
            let rejection = StoreResponse(403, "<Error><Code>InvalidAccessKeyId</Code></Error>")
            func status(_ first: StoreResponse, with credentials: StoreCredentials, accepting key: String) throws -> Int {
                try file.fallBack(after: first, with: credentials) { $0.keyID == key ? StoreResponse(200) : rejection }.status
            }
            #expect(try status(rejection, with: wrong, accepting: "old") == 403, "the store has accepted no keys yet")
            #expect(try status(StoreResponse(200), with: old, accepting: "old") == 200)
            try write("[p]\naws_access_key_id=wrong\naws_secret_access_key=s\n")
            #expect(try status(rejection, with: wrong, accepting: "old") == 200)
            #expect(file.isRejected)
            #expect(try status(rejection, with: wrong, accepting: "none") == 403)
            #expect(!file.isRejected, "the previous keys are revoked, so the uploads fail and report that")
        }
    }

    @Test(arguments: ["2026-12-24T22:00:00Z", "2026-12-24T22:00:00.123Z", "2026-12-24T23:00:00+01:00"])
    func temporaryCredentialsAreRenewedBeforeTheyExpire(expires: String) throws {
        let script = ScriptedStore { _, number in Self.document("key\(number)", expires: expires) }
        let provider = CredentialProvider(container, transport: script, clock: script)
        #expect(try provider.credentials() == StoreCredentials(keyID: "key0", secret: "s", sessionToken: "t"))
        #expect(script.requests.first?.headers["authorization"] == ["secret"])
        script.advance(by: .seconds(54 * 60))
        #expect(try provider.credentials().keyID == "key0")
        script.advance(by: .seconds(2 * 60))
        #expect(try provider.credentials().keyID == "key1")
    }

    @Test func oldCredentialsServeUntilTheyExpireIfTheSourceFails() throws {
        let script = ScriptedStore { _, number in number == 0 ? Self.document("key") : StoreResponse(500) }
        let provider = CredentialProvider(container, transport: script, clock: script)
        _ = try provider.credentials()
        script.advance(by: .seconds(3590))
        for _ in 0..<3 { #expect(try provider.credentials().keyID == "key") }
        #expect(script.requests.count == 2)
        script.advance(by: .seconds(11))
        #expect(throws: ObjectStoreError.unavailable("no credentials: http://127.0.0.1:1/c responded with status 500")) {
            try provider.credentials()
        }
    }

    @Test func rejectedCredentialsAreRenewedAtOnce() throws {
        let script = ScriptedStore { request, number in
            if request.url.hasSuffix("/c") { return Self.document("key\(number)") }
            let isRevoked = number > 1 && request.headers["authorization"].joined().contains("key0")
            return isRevoked ? StoreResponse(400, code: "ExpiredToken") : StoreResponse(200, "abc", ["ETag": "\"1\""])
        }
        let store = try script.open { $0.credentials = container }
        _ = try store.read("a")
        script.advance(by: .seconds(5))
        #expect(try String(buffer: store.read("a")) == "abc")
        #expect(script.requests.count == 5 && script.requests.last?.headers["x-amz-security-token"] == ["t"])
    }

    @Test(arguments: ["", "<html>", "{}", #"{"AccessKeyId": 1}"#, #"{"AccessKeyId": "a", "SecretAccessKey": "s", "Expiration": "soon"}"#])
    func anInvalidResponseIsAnError(text: String) {
        let script = ScriptedStore { _, _ in StoreResponse(200, text) }
        #expect(throws: ObjectStoreError.self) { try CredentialProvider(container, transport: script, clock: script).credentials() }
    }

    @Test func theVariablesOfTheSDKsChooseTheEndpoints() throws {
        #expect(
            try CredentialSource.instance(["AWS_EC2_METADATA_SERVICE_ENDPOINT": "http://127.0.0.1:1/"])
                == .instance(endpoint: "http://127.0.0.1:1"))
        #expect(
            try CredentialSource.container([
                "AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://127.0.0.1:1/c", "AWS_CONTAINER_AUTHORIZATION_TOKEN": "secret",
            ])
                == container)
        let china = try StoreAddress("s3://b", endpoint: nil, region: "cn-north-1")
        #expect(
            try CredentialSource.webIdentity(["AWS_ROLE_ARN": "r", "AWS_WEB_IDENTITY_TOKEN_FILE": "f"], for: china)
                == .webIdentity(endpoint: "https://sts.cn-north-1.amazonaws.com.cn", role: "r", session: "martlet", tokenFile: "f"))
        #expect(throws: StoreAddress.Problem.self) { try CredentialSource.webIdentity([:], for: china) }
        #expect(throws: StoreAddress.Problem.self) { try CredentialSource.instance(["AWS_EC2_METADATA_DISABLED": "true"]) }
        #expect(throws: StoreAddress.Problem.self) { try CredentialSource.container([:]) }
        for url in ["http://other.invalid/c", "http://127.0.0.1.other.invalid/c", "ftp://127.0.0.1/c"] {
            #expect(throws: StoreAddress.Problem.self) { try CredentialSource.container(["AWS_CONTAINER_CREDENTIALS_FULL_URI": url]) }
        }
    }
}
