import Environment
import NIOCore
import NIOHTTP1
import Testing

@testable import ObjectStorage

struct S3StoreTests {
    private let abc = ByteBuffer(string: "abc")
    /// The hashes of "abc" in RFC 1321 and FIPS 180.
    private static let stored = StoreResponse(200, "", ["ETag": "\"900150983cd24fb0d6963f7d28e17f72\""])
    private static let sha256 = "ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0="

    private static func listing(_ names: [String], next: String? = nil) -> StoreResponse {
        let more = next.map { "<IsTruncated>true</IsTruncated><NextContinuationToken>\($0)</NextContinuationToken>" } ?? ""
        let contents = names.map { "<Contents><Key>\($0)</Key></Contents>" }.joined()
        return StoreResponse(200, "<ListBucketResult><EncodingType>url</EncodingType>\(more)\(contents)</ListBucketResult>")
    }

    @Test func anUploadHasSignedChecksumAndEncryptionHeaders() throws {
        let script = ScriptedStore { _, _ in StoreResponse(200, "", ["x-amz-checksum-sha256": Self.sha256, "etag": "\"other\""]) }
        try script.open { ($0.encryption, $0.kmsKey) = (.kms, "key") }.create("a", abc)
        let headers = try #require(script.requests.first).headers
        #expect(script.requests.count == 1)
        #expect(headers["content-md5"] == ["kAFQmDzST7DWlj99KOF/cg=="] && headers["x-amz-checksum-sha256"] == [Self.sha256])
        #expect(headers["x-amz-server-side-encryption"] == ["aws:kms"] && headers["if-none-match"] == ["*"])
        let signed =
            "SignedHeaders=content-md5;content-type;host;x-amz-checksum-sha256;x-amz-content-sha256;x-amz-date;"
            + "x-amz-server-side-encryption;x-amz-server-side-encryption-aws-kms-key-id,"
        #expect(headers.first(name: "authorization")?.contains(signed) == true)
    }

    @Test func aBucketThatEncryptsWithKMSIsReadBackOnlyOnce() throws {
        let script = ScriptedStore { request, _ in
            if request.method == .GET { return StoreResponse(200, "abc") }
            var headers: HTTPHeaders = ["etag": "\"other\"", "x-amz-server-side-encryption": "aws:kms"]
            for checksum in request.headers["x-amz-checksum-sha256"] { headers.add(name: "x-amz-checksum-sha256", value: checksum) }
            return StoreResponse(200, "", headers)
        }
        let store = try script.open()
        for name in ["a", "b"] { try store.create(name, abc) }
        #expect(script.requests.map(\.method) == [.PUT, .GET, .PUT])
    }

    @Test(arguments: [
        StoreResponse(200), StoreResponse(200, "OK"), StoreResponse(200, "", ["etag": "\"00000000000000000000000000000000\""]),
        StoreResponse(200, code: "InternalError"),
    ])
    func anUploadWithoutConfirmationFails(response: StoreResponse) throws {
        let store = try ScriptedStore { _, _ in response }.open()
        #expect(throws: ObjectStoreError.unavailable("it accepted a, but does not return the same bytes [upload_not_stored]")) {
            try store.create("a", abc)
        }
        #expect(throws: ObjectStoreError.self) { try store.replace("a", abc) }
    }

    @Test(arguments: [
        StoreResponse(200, "\n<!DOCTYPE HTML><p>Sign in"), StoreResponse(200, "<html>"), StoreResponse(404, "<html>Not Found</html>"),
        StoreResponse(200, "Welcome", ["Content-Type": "text/html; charset=utf-8"]),
    ])
    func aWebPageIsNoResultOfAnyRequest(page: StoreResponse) throws {
        let store = try ScriptedStore { _, _ in page }.open()
        let operations: [() throws -> Void] = [
            { try store.create("a", abc) }, { try store.replace("a", abc) }, { _ = try store.read("a") }, { try store.remove("a") },
            { _ = try store.read("a", range: 1..<2) }, { _ = try store.readEnd("a", bytes: 1) }, { _ = try store.names("") },
        ]
        for operation in operations {
            let error = #expect(throws: ObjectStoreError.self) { try operation() }
            #expect(error?.description.contains("with a web page") == true)
        }
    }

    /// A consumer would get a fatal error for a damaged object, but retries if the store is unavailable.
    @Test(arguments: [StoreResponse(200), StoreResponse(200, "OK"), StoreResponse(200, #"{"status":"up"}"#, ["ETag": "W/\"1\""])])
    func anotherServersResponseIsNotTakenForAnObject(response: StoreResponse) throws {
        let store = try ScriptedStore { _, _ in response }.open()
        let reads: [() throws -> ByteBuffer] = [
            { try store.read("a") }, { try store.read("a", range: 1..<2) }, { try store.readEnd("a", bytes: 1) },
        ]
        let cause = "status 200 without the object a: the endpoint is not an S3 API, or a proxy responds in its place"
        for read in reads { #expect(throws: ObjectStoreError.unavailable(cause)) { try read() } }
    }

    @Test func anObjectWithoutAnETagIsComparedWithItsEnd() throws {
        let script = ScriptedStore { request, number in
            StoreResponse(request.headers.contains(name: "range") ? 206 : 200, number == 0 ? "OK" : "abc")
        }
        #expect(try script.open().read("a") == abc && script.requests.count == 4)
    }

    @Test func aRangeIsReturnedWhateverItHoldsAndEvenIfTheStoreIgnoresIt() throws {
        #expect(String(buffer: try ScriptedStore { _, _ in StoreResponse(206, "<html>") }.open().read("a", range: 3..<9)) == "<html>")
        let shifted = try ScriptedStore { _, _ in StoreResponse(206, "ab", ["Content-Range": "bytes 0-1/6"]) }.open()
        #expect(throws: ObjectStoreError.self) { try shifted.read("a", range: 2..<4) }
        let whole = try ScriptedStore { _, _ in StoreResponse(200, "abcdef", Self.stored.headers) }.open()
        #expect(try String(buffer: whole.read("a", range: 2..<4)) == "cd" && String(buffer: whole.readEnd("a", bytes: 2)) == "ef")
        #expect(try ScriptedStore { _, _ in StoreResponse(416) }.open().read("a", range: 9..<10).readableBytes == 0)
    }

    @Test func everyRequestIsRetriedWithBackoff() throws {
        let script = ScriptedStore { request, number throws(ObjectStoreError) in
            if number % 3 == 0 { return StoreResponse(503, code: "SlowDown") }
            if number % 3 == 1 { throw .unavailable("connection reset") }
            return request.method == .DELETE ? StoreResponse(204) : request.url.contains("?") ? Self.listing(["p/a"]) : Self.stored
        }
        let store = try script.open()
        try store.create("a", abc)
        try store.replace("a", abc)
        _ = try store.read("a")
        #expect(try store.names("") == ["a"])
        try store.remove("a")
        #expect(script.requests.count == 15 && script.pauses.count == 10)
    }

    @Test(arguments: [HTTPMethod.PUT, .DELETE])
    func aThrottledWriteWaitsForItsTurnAmongManyWriters(method: HTTPMethod) throws {
        let script = ScriptedStore { _, number in
            number < 20 ? StoreResponse(429, code: "SlowDown") : method == .PUT ? Self.stored : StoreResponse(204)
        }
        let store = try script.open()
        if method == .PUT { try store.replace("a", abc) } else { try store.remove("a") }
        #expect(script.pauses.count == 20 && script.pauses.allSatisfy { (1000...2000).contains($0.milliseconds) })
    }

    @Test func aWriteThatIsAlwaysThrottledFailsAfterTheRetryWindow() throws {
        let script = ScriptedStore { _, _ in StoreResponse(429, code: "SlowDown") }
        #expect(throws: ObjectStoreError.unavailable("status 429, SlowDown")) { try script.open().create("a", abc) }
        #expect((45_000...47_000).contains((script.now - .origin).milliseconds))
    }

    @Test func aThrottledCreateDoesNotTakeAnExistingObjectForItsOwn() throws {
        let store = try ScriptedStore { request, number in
            number == 0 ? StoreResponse(429, code: "SlowDown") : request.method == .PUT ? StoreResponse(412) : StoreResponse(200, "abc")
        }.open()
        #expect(throws: ObjectStoreError.exists) { try store.create("a", abc) }
    }

    @Test func retriesEndAndRejectionsAreNotRetried() throws {
        let busy = ScriptedStore { _, _ in StoreResponse(503, code: "SlowDown") }
        #expect(throws: ObjectStoreError.unavailable("status 503, SlowDown")) { try busy.open().read("a") }
        #expect(busy.requests.count == 5)
        for (pause, longest) in zip(busy.pauses, [100, 200, 400, 800]) {
            #expect((longest / 2...longest).contains(Int(pause.milliseconds)))
        }
        let denying = ScriptedStore { _, _ in StoreResponse(403, code: "AccessDenied") }
        #expect(throws: ObjectStoreError.refused("status 403, AccessDenied")) { try denying.open().remove("a") }
        #expect(denying.requests.count == 1)
    }

    @Test(arguments: [(true, "abc", nil), (true, "xyz", .exists), (false, "abc", .exists)] as [(Bool, String, ObjectStoreError?)])
    func aRetriedCreateSucceedsIfItFindsItsOwnObject(losesResponse: Bool, held: String, expected: ObjectStoreError?) throws {
        let store = try ScriptedStore { request, number throws(ObjectStoreError) in
            if number == 0, losesResponse { throw .unavailable("connection reset") }
            return request.method == .PUT ? StoreResponse(412) : StoreResponse(200, held)
        }.open()
        if let expected { #expect(throws: expected) { try store.create("a", abc) } } else { try store.create("a", abc) }
    }

    @Test func oddNamesAreListedAndAddressed() throws {
        let listing = Self.listing(["p/a%26b", "p/a+b%2B%19", "p/%CC%81", "p/%FF%zz%4"])
        let script = ScriptedStore { _, number in number == 0 ? listing : Self.stored }
        let store = try script.open()
        #expect(try store.listPage("", token: "a &").names == ["a&b", "a b+\u{19}", "\u{301}", "%FF%zz%4"])
        _ = try store.read("x/a b?#")
        #expect(
            script.requests.map(\.url) == [
                "http://store.invalid/b?continuation-token=a%20%26&encoding-type=url&list-type=2&prefix=p%2F",
                "http://store.invalid/b/p/x/a%20b%3F%23",
            ])
    }

    @Test func aListingContinuesPastEmptyPages() throws {
        let script = ScriptedStore { _, number in number < 3 ? Self.listing([], next: "t\(number)") : Self.listing(["p/a"]) }
        #expect(try script.open().anyName("") == "a")
        #expect(script.requests.last?.url.contains("?continuation-token=t2&encoding-type") == true)
    }

    /// SeaweedFS sorts `1.versions` after `1-pending.versions`, and lists an object twice if it predates the bucket's versioning.
    @Test func aListingMayHaveAnyOrderAndRepeatNames() throws {
        let pages = [Self.listing(["p/1-pending", "p/1"], next: "t"), Self.listing(["p/1", "p/0", "other/2"])]
        let script = ScriptedStore { request, _ in pages[request.url.contains("continuation-token=t&") ? 1 : 0] }
        #expect(try script.open().names("") == ["0", "1", "1-pending"])
        #expect(script.requests.count == 2 && !script.requests.contains { $0.url.contains("start-after") })
    }

    @Test func aTruncatedListingNeedsAToken() throws {
        for token in ["", "<NextContinuationToken/>"] {
            let text = "<ListBucketResult><IsTruncated>true</IsTruncated>\(token)<Contents><Key>p/a</Key></Contents></ListBucketResult>"
            let store = try ScriptedStore { _, _ in StoreResponse(200, text) }.open()
            #expect(throws: ObjectStoreError.unavailable("its object listing is truncated, without a token")) { try store.names("") }
        }
    }

    @Test func noListingIsEndless() throws {
        let scripts: [ScriptedStore.Script] = [
            { _, _ in Self.listing(["p/a", "p/b"], next: "t") }, { _, _ in Self.listing([], next: "t") },
            { _, number in Self.listing(["p/\(number)"], next: "t\(number % 2)") },
            { _, number in Self.listing([number % 2 == 0 ? "p/a" : "p/b"], next: "t\(number)") },
            { _, _ in StoreResponse(200, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>") },
        ]
        for script in scripts { #expect(throws: ObjectStoreError.self) { try ScriptedStore(script).open().names("") } }
    }

    @Test func chinaHasItsOwnDomain() throws {
        #expect(try StoreAddress("s3://b", endpoint: nil, region: "cn-north-1").host == "b.s3.cn-north-1.amazonaws.com.cn")
    }

    @Test func aProxyIsParsedAndHidesItsPassword() throws {
        let proxy = try #require(StoreProxy("http://me:p%40ss@proxy.invalid:3128"))
        #expect(proxy.user == "me" && proxy.password == "p@ss" && "\(proxy)" == "proxy.invalid:3128")
        for url in ["proxy.invalid:3128", "https://proxy.invalid:1", "http://proxy.invalid", "http://proxy.invalid:1/a"] {
            #expect(StoreProxy(url) == nil)
        }
    }

    @Test(arguments: ["Throttling", "ThrottlingException", "RequestLimitExceeded", "SlowDown"])
    func throttlingWithStatus400IsRetried(code: String) throws {
        let script = ScriptedStore { _, number in number == 0 ? StoreResponse(400, code: code) : Self.stored }
        try script.open().replace("a", abc)
        #expect(script.requests.count == 2 && script.pauses.count == 1)
    }

    @Test(arguments: [
        ("s3://b/p", "https://store.invalid:9", "https://b.store.invalid:9/p/a"),
        ("s3://b/p", "http://127.0.0.1:9", "http://127.0.0.1:9/b/p/a"),
        ("s3://b.c", "https://store.invalid", "https://store.invalid/b.c/a"),
    ])
    func aVirtualHostedRequestNamesTheBucketInTheHostWherePossible(place: String, endpoint: String, url: String) throws {
        let (script, address) = (
            ScriptedStore { _, _ in Self.stored }, try StoreAddress(place, endpoint: endpoint, region: nil, style: .virtual)
        )
        try script.open { $0.address = address }.replace("a", abc)
        #expect(script.requests.map(\.url) == [url] && script.requests.first?.headers["host"] == [String(url.split(separator: "/")[1])])
    }
}
