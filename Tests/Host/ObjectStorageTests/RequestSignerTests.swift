import Environment
import NIOCore
import Testing

@testable import ObjectStorage

@Suite("A request to a store that speaks S3")
struct RequestSignerTests {
    /// The example "GET Bucket (List Objects)" of Amazon's documentation of Signature Version 4.
    @Test func isSignedAsAmazonDocumentsIt() {
        let signer = RequestSigner(
            credentials: StoreCredentials(keyID: "AKIAIOSFODNN7EXAMPLE", secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"),
            region: "us-east-1")
        let headers = signer.headers(
            "GET", host: "examplebucket.s3.amazonaws.com", path: "/", query: "max-keys=2&prefix=J", at: "20130524T000000Z",
            content: ByteBuffer())
        #expect(
            headers.last?.value
                == "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
                + "SignedHeaders=host;x-amz-content-sha256;x-amz-date, "
                + "Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7")
        #expect(headers.map(\.name) == ["x-amz-content-sha256", "x-amz-date", "authorization"])
    }

    @Test func secretsAreNotShown() {
        let credentials = StoreCredentials(keyID: "id", secret: "hidden", sessionToken: "hidden")
        var dumped = ""
        dump(credentials, to: &dumped)
        #expect(!"\(credentials)".contains("hidden") && !dumped.contains("hidden"))
    }
}

@Suite("Where a store is")
struct StoreAddressTests {
    @Test func isReadAsPeopleWriteIt() throws {
        let own = try StoreAddress("s3://backup/kafka/eu/", endpoint: "http://127.0.0.1:8333/", region: nil)
        #expect(
            own.bucket == "backup" && own.prefix == "kafka/eu/" && own.host == "127.0.0.1:8333" && own.path == "/backup/" && !own.isSecure)
        let amazon = try StoreAddress("s3://backup", endpoint: nil, region: "eu-central-1")
        #expect(amazon.host == "backup.s3.eu-central-1.amazonaws.com" && amazon.path == "/" && amazon.prefix.isEmpty && amazon.isSecure)
        let dotted = try StoreAddress("s3://backup.example.com", endpoint: nil, region: nil)
        #expect(dotted.host == "s3.us-east-1.amazonaws.com" && dotted.path == "/backup.example.com/")
    }

    @Test(
        arguments: [
            ("backup", nil), ("http://backup", nil), ("s3://", nil), ("s3://a b", nil), ("s3://a/../b", nil), ("s3://a", "127.0.0.1:8333"),
            ("s3://a", "http://"), ("s3://a", "http://h/path"), ("s3://a", "http://user@h"),
        ] as [(String, String?)])
    func anythingElseIsRefused(place: String, endpoint: String?) {
        #expect(throws: StoreAddress.Problem.self) { try StoreAddress(place, endpoint: endpoint, region: nil) }
    }

    @Test func credentialsAreReadFromTheFilesOfOtherTools() {
        let text =
            "[default]\r\naws_access_key_id = one\r\naws_secret_access_key=a=b\r\n# region = x\r\n\r\n[ profile other ]\nRegion=eu\n"
        let (own, other) = (StoreProfile(text, profile: "default"), StoreProfile(text, profile: "other"))
        #expect(own["aws_access_key_id"] == "one" && own["aws_secret_access_key"] == "a=b" && own["region"] == nil)
        #expect(other["region"] == "eu" && other["aws_access_key_id"] == nil)
    }
}

@Suite("What a store answers")
struct StoreResponseTests {
    private let address: StoreAddress

    init() throws { address = try StoreAddress("s3://b", endpoint: "http://h", region: nil) }

    private func error(_ status: Int, _ text: String = "") -> ObjectStoreError? {
        StoreResponse(status: status, content: ByteBuffer(string: text)).error(address)
    }

    @Test func saysWhetherItMayDoSoLater() {
        #expect(error(200) == nil && error(204) == nil)
        #expect(error(412) == .exists)
        #expect(error(404, "<Error><Code>NoSuchKey</Code></Error>") == .notFound)
        #expect(error(404, "404 page not found") == .unavailable("status 404") && error(404) == .unavailable("status 404"))
        #expect(error(404, "<Error><Code>NoSuchBucket</Code></Error>") == .refused("there is no bucket b [no_bucket]"))
        #expect(error(403, "<Error><Code>AccessDenied</Code><Message>No</Message></Error>") == .refused("status 403, AccessDenied, No"))
        for status in [409, 429, 500, 503] { #expect(error(status, "<Code>SlowDown</Code>") == .unavailable("status \(status), SlowDown")) }
    }

    @Test func namesObjects() throws {
        let text =
            "<ListBucketResult><Name>b</Name><Contents><Key>a/1</Key></Contents><Contents><Key>a/2</Key><Size>1</Size></Contents></ListBucketResult>"
        #expect(try StoreResponse(status: 200, content: ByteBuffer(string: text)).page().names == ["a/1", "a/2"])
    }

    @Test(arguments: [
        "", "<html>Welcome</html>", "<ListBucketResult><Contents><Key>a/1</Key>", "<Error><Code>InternalError</Code></Error>",
    ])
    func anIncompleteListingIsAnError(text: String) {
        #expect(throws: ObjectStoreError.self) { try StoreResponse(status: 200, content: ByteBuffer(string: text)).page() }
    }
}
