package import Environment
import Glibc
package import NIOCore
import NIOHTTP1
import Synchronization
import TextCoding

/// An S3-compatible object store, such as SeaweedFS, MinIO or Amazon S3. Each call blocks, and retries while the store is unavailable.
package final class S3Store: ObjectStore {
    package let address: StoreAddress
    /// Nil if the credentials involve no file.
    package let credentialFile: CredentialFile?
    private let requests: S3Requests
    private let transports: [any StoreTransport]
    /// The headers of every upload.
    private let uploadHeaders: [RequestSigner.Header]
    /// Set once the store rejects `If-None-Match` with 501. Later writes omit the header.
    private let refusesConditions = Atomic(false)
    /// Set if the store encrypts with KMS. An ETag is then no MD5 hash, so uploads carry a SHA-256 checksum, which not all stores accept.
    private let usesKMS: Atomic<Bool>

    /// The bytes at an object's end that are requested again if its response has no ETag.
    private static let comparedBytes = 256

    package convenience init(_ settings: StoreSettings, clock: any Environment.Clock) {
        self.init(
            settings, transport: PooledTransport(authorities: settings.authorities, proxy: settings.proxy),
            linkLocal: settings.credentials.isLinkLocal ? PooledTransport() : nil, clock: clock
        ) { usleep(UInt32($0.milliseconds * 1000)) }
    }

    /// - Parameter linkLocal: the transport for credentials, if it is not that of the store.
    init(
        _ settings: StoreSettings, transport: any StoreTransport, linkLocal: (any StoreTransport)? = nil, clock: any Environment.Clock,
        sleep: @escaping @Sendable (Duration) -> Void
    ) {
        address = settings.address
        transports = linkLocal.map { [transport, $0] } ?? [transport]
        let provider = CredentialProvider(settings.credentials, transport: linkLocal ?? transport, clock: clock)
        credentialFile = provider.file
        requests = S3Requests(settings.address, transport: transport, provider: provider, clock: clock, sleep: sleep)
        var headers: [RequestSigner.Header] = [("content-type", "application/octet-stream")]
        if let encryption = settings.encryption { headers.append(("x-amz-server-side-encryption", encryption.rawValue)) }
        if let key = settings.kmsKey { headers.append(("x-amz-server-side-encryption-aws-kms-key-id", key)) }
        uploadHeaders = headers
        usesKMS = Atomic(settings.encryption?.usesKMS ?? false)
    }

    /// No requests are allowed afterwards.
    package func close() async throws {
        requests.stopRetrying()
        for transport in transports { try await transport.close() }
    }

    /// Checks that objects can be listed and created, by creating a small object twice.
    /// - Returns: whether the store rejects overwrites. If not, only the naming protects objects: the same name means the same records.
    package func probe() throws(ObjectStoreError) -> Bool {
        _ = try listPage("topics/", token: nil)
        do throws(ObjectStoreError) {
            for _ in 0..<2 { try createReadme() }
            return false
        } catch {
            guard error == .exists else { throw error }
            return true
        }
    }

    // MARK: - Writing

    package func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) {
        try requests.retry { attempt throws(ObjectStoreError) in
            do throws(ObjectStoreError) {
                try upload(name, content, ifAbsent: !refusesConditions.load(ordering: .relaxed), &attempt)
            } catch {
                // The response to an earlier attempt may have been lost.
                guard error == .exists, attempt.isRepeated, try holds(name, content) else { throw error }
            }
        }
    }

    package func replace(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) {
        try requests.retry { attempt throws(ObjectStoreError) in try upload(name, content, ifAbsent: false, &attempt) }
    }

    package func remove(_ name: String) throws(ObjectStoreError) {
        try requests.retry { attempt throws(ObjectStoreError) in
            let response = try requests.send(.DELETE, name)
            attempt.isWriteThrottled = response.status == 429
            if let error = response.error(address) {
                guard error == .notFound else { throw error }
            } else if response.content.readableBytes > 0 {
                throw ObjectStoreError.unavailable("its response does not confirm the deletion of \(name)")
            }
        }
    }

    /// Returns only if the store has confirmed the checksum, or has sent the same bytes back. Any web server can respond with status 200.
    private func upload(_ name: String, _ content: ByteBuffer, ifAbsent: Bool, _ attempt: inout S3Requests.Attempt) throws(ObjectStoreError)
    {
        let md5 = Digest.md5(content)
        let sha256 = md5 == nil || usesKMS.load(ordering: .relaxed) ? Digest.sha256(content).base64 : nil
        var headers = uploadHeaders
        if let md5 { headers.append(("content-md5", md5.base64)) }
        if let sha256 { headers.append(("x-amz-checksum-sha256", sha256)) }
        if ifAbsent { headers.append(("if-none-match", "*")) }
        let response = try requests.send(.PUT, name, headers, content: content)
        attempt.isWriteThrottled = response.status == 429
        if ifAbsent, response.status == 501 {
            refusesConditions.store(true, ordering: .relaxed)
            return try upload(name, content, ifAbsent: false, &attempt)
        }
        if let error = response.error(address) { throw error }
        if let md5, response.headers.first(name: "etag")?.lowercased().filter({ $0 != "\"" }) == md5.hex { return }
        if let sha256, response.headers.first(name: "x-amz-checksum-sha256") == sha256 { return }
        if response.headers.first(name: "x-amz-server-side-encryption")?.hasPrefix("aws:kms") == true {
            usesKMS.store(true, ordering: .relaxed)
        }
        // [upload_not_stored] The object store acknowledged an upload that it does not hold. Remedy: Check that `archive.endpoint` is the
        // S3 API, and that no proxy responds in its place.
        guard try holds(name, content) else {
            throw .unavailable("it accepted \(name), but does not return the same bytes [upload_not_stored]")
        }
    }

    private func holds(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) -> Bool {
        let response = try requests.send(.GET, name)
        guard let error = response.error(address) else { return response.content == content }
        guard error == .notFound else { throw error }
        throw .unavailable("it accepted \(name), but does not have it")
    }

    // MARK: - Reading

    package func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer { try get(name).content }

    package func read(_ name: String, range: Range<Int>) throws(ObjectStoreError) -> ByteBuffer {
        let response = try get(name, range: "\(range.lowerBound)-\(range.upperBound - 1)")
        guard response.status == 206 else {
            return ByteBuffer(response.content.readableBytesView.dropFirst(range.lowerBound).prefix(range.count))
        }
        guard response.headers.first(name: "content-range")?.hasPrefix("bytes \(range.lowerBound)-") != false else {
            throw .unavailable("it returned another range of \(name) than was requested")
        }
        return response.content
    }

    package func readEnd(_ name: String, bytes: Int) throws(ObjectStoreError) -> ByteBuffer {
        ByteBuffer(try get(name, range: "-\(bytes)").content.readableBytesView.suffix(bytes))
    }

    /// A store may ignore the range, and send the whole object with status 200.
    private func get(_ name: String, range: String? = nil) throws(ObjectStoreError) -> StoreResponse {
        try requests.retry { _ throws(ObjectStoreError) in
            let response = try getOnce(name, range: range)
            guard !response.isFromStore else { return response }
            // Any web server can respond with status 200, and its text must not count as a damaged object.
            let end = try getOnce(name, range: "-\(Self.comparedBytes)")
            guard end.status == 206,
                end.content.readableBytesView.elementsEqual(response.content.readableBytesView.suffix(Self.comparedBytes))
            else {
                throw ObjectStoreError.unavailable(
                    "status \(response.status) without the object \(name): the endpoint is not an S3 API, or a proxy responds in its place")
            }
            return response
        }
    }

    private func getOnce(_ name: String, range: String?) throws(ObjectStoreError) -> StoreResponse {
        let response = try requests.send(.GET, name, range.map { [("range", "bytes=\($0)")] } ?? [])
        // The range begins past the end of the object.
        if response.status == 416, range != nil { return StoreResponse(status: 206, content: ByteBuffer()) }
        if let error = response.error(address) { throw error }
        return response
    }

    package func listPage(_ prefix: String, token: String?) throws(ObjectStoreError) -> ObjectListing {
        let prefix = address.prefix + prefix
        let continuation = token.map { "continuation-token=\(PercentEncoding.encode($0))&" } ?? ""
        // XML cannot hold every character of a name.
        let query = "\(continuation)encoding-type=url&list-type=2&prefix=\(PercentEncoding.encode(prefix))"
        let page = try requests.retry { _ throws(ObjectStoreError) in
            let response = try requests.send(.GET, nil, query: query)
            if let error = response.error(address) { throw error }
            return try response.page()
        }
        let names = page.names.filter { $0.utf8.starts(with: prefix.utf8) }
        return ObjectListing(
            names: names.map { String(decoding: $0.utf8.dropFirst(address.prefix.utf8.count), as: UTF8.self) }, next: page.next)
    }
}
