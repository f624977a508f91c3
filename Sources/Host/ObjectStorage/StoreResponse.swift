import Environment
import NIOCore
import NIOHTTP1
import TextCoding

/// The response of an object store, or of a service that issues credentials.
struct StoreResponse {
    let status: Int
    var headers = HTTPHeaders()
    let content: ByteBuffer

    /// A broken upload, and the codes that AWS's SDKs treat as transient or as throttling whatever their status.
    private static let retriableCodes: Set<String> = [
        "BadDigest", "BandwidthLimitExceeded", "EC2ThrottledException", "IncompleteBody", "LimitExceededException",
        "PriorRequestNotComplete", "ProvisionedThroughputExceededException", "RequestLimitExceeded", "RequestThrottled",
        "RequestThrottledException", "RequestTimeout", "RequestTimeoutException", "SlowDown", "ThrottledException", "Throttling",
        "ThrottlingException", "TooManyRequestsException", "TransactionInProgressException",
    ]

    /// The names of objects in a list, and the token of the page that follows it.
    /// - Throws: if the listing is incomplete. S3 may send errors with status 200, and a restore must not mistake one for an empty archive.
    func page() throws(ObjectStoreError) -> ObjectListing {
        let xml = XMLTexts(content)
        guard xml.isComplete, !xml.all("ListBucketResult").isEmpty else {
            throw .unavailable("its response is not a complete object listing")
        }
        let names = xml.all("ListBucketResult", "Contents", "Key")
        let isTruncated = xml.first(named: "IsTruncated") == "true"
        let next = isTruncated ? xml.first(named: "NextContinuationToken") : nil
        guard !isTruncated || next?.isEmpty == false else { throw .unavailable("its object listing is truncated, without a token") }
        guard xml.first(named: "EncodingType") == "url" else { return ObjectListing(names: names, next: next) }
        // A name that is not UTF-8 is not Martlet's, and must not fail the listing.
        return ObjectListing(names: names.map { PercentEncoding.decode($0, plusIsSpace: true) ?? $0 }, next: next)
    }

    /// The error that the response reports; nil for success.
    func error(_ address: StoreAddress) -> ObjectStoreError? {
        if (200..<300).contains(status) {
            // A part of an object may begin with anything, because records may hold web pages.
            return status != 206 && isWebPage ? .unavailable(webPageText) : nil
        }
        let code = errorCode
        switch status {
        case 412: return .exists
        // [no_bucket] The archive's bucket does not exist. Remedy: Create it, or correct its name in `archive`.
        case 404 where code == "NoSuchBucket": return .refused("there is no bucket \(address.bucket) [no_bucket]")
        case 404 where code == "NoSuchKey": return .notFound
        // The 404 of a web server, or of a proxy without a route, says nothing about the object.
        case 404: return .unavailable(isWebPage ? webPageText : errorText)
        // 409: another client is creating the same object.
        case 408, 409, 425, 429, 500...: return .unavailable(errorText)
        case 400... where Self.retriableCodes.contains(code): return .unavailable(errorText)
        default: return .refused(errorText)
        }
    }

    /// Whether a successful response to a GET looks like an object store's: it is a range, or it has a strong ETag.
    var isFromStore: Bool { status == 206 || headers.first(name: "etag").map { !$0.hasPrefix("W/") } == true }

    /// Whether the store does not know the credentials, or no longer.
    var rejectsCredentials: Bool {
        (status == 400 || status == 403)
            && ["ExpiredToken", "InvalidToken", "TokenRefreshRequired", "InvalidAccessKeyId", "SignatureDoesNotMatch"].contains(errorCode)
    }

    /// The status, with the code and the message of an error document.
    var errorText: String {
        let xml = XMLTexts(content)
        let why = ["Code", "Message"].compactMap { xml.first(named: $0) }.filter { !$0.isEmpty }.joined(separator: ", ")
        return why.isEmpty ? "status \(status)" : "status \(status), \(String(why.unicodeScalars.prefix(200)))"
    }

    private var errorCode: String { XMLTexts(content).first(named: "Code") ?? "" }

    private var isWebPage: Bool {
        guard content.readableBytes > 0 else { return false }
        let start = String(decoding: content.readableBytesView.prefix(256).drop(while: XMLTexts.isSpace), as: UTF8.self).lowercased()
        return headers.first(name: "content-type")?.lowercased().hasPrefix("text/html") == true || start.hasPrefix("<!doctype html")
            || start.hasPrefix("<html")
    }

    // [wrong_endpoint] The archive's endpoint responds with a web page. Remedy: Correct `archive.endpoint`. MinIO's console and SeaweedFS's
    // filer have other ports than their S3 APIs.
    private var webPageText: String {
        "status \(status) with a web page: the endpoint is not an S3 API, or a proxy responds in its place [wrong_endpoint]"
    }
}
