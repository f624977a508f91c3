import Foundation
import ObjectStorage
import Testing

@testable import NodeConfig

/// Reading the options sends no request.
struct ArchiveOptionsTests {
    private static let keys = ["AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"]

    private func read(_ given: [String: String], _ variables: [String: String]) throws(ConfigurationError) -> StoreSettings? {
        let settings = given.merging(["archive": "s3://b"]) { own, _ in own }.map { Setting(key: $0, value: $1, source: .flag("--set")) }
        return try ArchiveOptions.read(settings, environment: variables)?.store
    }

    @Test func aRoleIsUsedOnlyIfItIsChosen() throws {
        let variables = [
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://127.0.0.1:1/c", "AWS_EC2_METADATA_SERVICE_ENDPOINT": "http://127.0.0.1:2",
        ]
        let error = #expect(throws: ConfigurationError.self) { try read([:], variables) }
        #expect(error?.description.contains("set archive.credentials") == true)
        let chosen = try read(["archive.credentials": "instance"], variables.merging(Self.keys) { own, _ in own })
        #expect(chosen?.credentials == .instance(endpoint: "http://127.0.0.1:2"))
    }

    @Test(arguments: [
        ("archive.credentials", "role", "expected keys, web-identity"), ("archive.credentials", "web-identity", "needs AWS_ROLE_ARN"),
        ("archive.encryption", "yes", "expected AES256"), ("archive.kms-key", "key", "needs archive.encryption=aws:kms"),
        ("archive.addressing", "host", "expected auto, virtual"),
        ("archive.proxy", "socks5://me:hush@127.0.0.1:1", "expected http://HOST:PORT"),
    ])
    func anInvalidSettingIsExplainedWithoutItsPassword(key: String, value: String, explanation: String) {
        let error = #expect(throws: ConfigurationError.self) { try read([key: value], Self.keys) }
        #expect(error?.description.contains(explanation) == true && error?.description.contains("hush") == false)
    }

    @Test func theConfigFileOfTheAWSToolsGivesKeysEndpointsAndTheAddressingStyle() throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("aws-config-\(UUID())").path
        let text = """
            [profile work]
            s3 =
              addressing_style = virtual
            aws_access_key_id = id
            aws_secret_access_key = secret
            endpoint_url = http://127.0.0.1:1
            services = local
            [services local]
            s3 =
              endpoint_url = http://localhost:2
            sts =
              endpoint_url = http://127.0.0.1:3
            """
        try text.write(toFile: path, atomically: false, encoding: .utf8)
        defer { unlink(path) }
        var variables = ["AWS_CONFIG_FILE": path, "AWS_DEFAULT_PROFILE": "work", "AWS_EC2_METADATA_DISABLED": "true"]
        let store = try #require(try read([:], variables))
        #expect(store.credentials == .file(path: path, profile: "work", initial: StoreCredentials(keyID: "id", secret: "secret")))
        #expect(store.address.description == "s3://b/ at http://b.localhost:2")
        #expect(try read(["archive.addressing": "path"], variables)?.address.description == "s3://b/ at http://localhost:2")
        variables.merge(["AWS_ROLE_ARN": "role", "AWS_WEB_IDENTITY_TOKEN_FILE": "token"]) { $1 }
        let role = try read(["archive.credentials": "web-identity"], variables)?.credentials
        #expect(role == .webIdentity(endpoint: "http://127.0.0.1:3", role: "role", session: "martlet", tokenFile: "token"))
    }
}
