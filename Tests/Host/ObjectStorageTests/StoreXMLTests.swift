import Environment
import NIOCore
import Testing

@testable import ObjectStorage

/// The forms in which a store may write its XML.
struct StoreXMLTests {
    private func page(_ text: String) throws(ObjectStoreError) -> ObjectListing {
        try StoreResponse(status: 200, content: ByteBuffer(string: text)).page()
    }

    private func error(_ status: Int, _ text: String) throws -> ObjectStoreError? {
        StoreResponse(status: status, content: ByteBuffer(string: text)).error(
            try StoreAddress("s3://b", endpoint: "http://h", region: nil))
    }

    private static func listing(key: String) -> String { "<ListBucketResult><Contents><Key>\(key)</Key></Contents></ListBucketResult>" }

    @Test(arguments: [
        ("a&amp;b&lt;&gt;&quot;&apos;", "a&b<>\"'"), ("a&#47;b&#x2F;&#xE9;", "a/b/é"), ("<![CDATA[a</Key>&amp;]]>", "a</Key>&amp;"),
        ("a<!-- <Key>x</Key> -->b", "ab"), (" a ", " a "), ("日本", "日本"),
    ])
    func aKeyIsDecodedExactly(written: String, key: String) throws {
        #expect(try page(Self.listing(key: written)).names == [key])
    }

    @Test(arguments: [
        #"<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Contents><Key>a</Key></Contents></ListBucketResult>"#,
        #"<s3:ListBucketResult xmlns:s3="urn:s3"><s3:Contents><s3:Key id="1">a</s3:Key></s3:Contents></s3:ListBucketResult>"#,
    ])
    func namespacesAreIgnored(text: String) throws {
        #expect(try page(text).names == ["a"])
    }

    @Test func aKeyMayHaveControlCharacters() throws {
        let text = "<ListBucketResult><Contents><Key>a%19%01%0A%26A</Key></Contents><EncodingType>url</EncodingType></ListBucketResult>"
        #expect(try page(text).names == ["a\u{19}\u{1}\n&A"])
    }

    @Test func whitespaceAroundMarkupIsIgnored() throws {
        let text = """

              <?xml version="1.0" encoding="UTF-8"?>
            <ListBucketResult >
              <IsTruncated>
                true
              </IsTruncated>
              <NextContinuationToken>a&amp;b&#43;=</NextContinuationToken>
              <Contents>
                <Key >a</Key >
              </Contents>
            </ListBucketResult >

            """
        let page = try page(text)
        #expect(page.names == ["a"] && page.next == "a&b+=")
    }

    @Test func anEmptyElementIsAnEmptyListing() throws {
        let page = try page("<ListBucketResult/>")
        #expect(page.names.isEmpty && page.next == nil)
    }

    @Test(arguments: [
        "<!DOCTYPE html><html><body>Welcome<br></body></html>", "<html><body><ListBucketResult></ListBucketResult></body></html>",
        "<ListBucketResult/><ListBucketResult/>", listing(key: "&undefined;"),
        #"<!DOCTYPE ListBucketResult [<!ENTITY a "aa"><!ENTITY b "&a;&a;">]>"# + listing(key: "&b;"),
        #"<!DOCTYPE ListBucketResult [<!ENTITY a SYSTEM "missing.xml">]>"# + listing(key: "&a;"),
        #"<!DOCTYPE ListBucketResult SYSTEM "missing.dtd">"# + listing(key: "a"),
        listing(key: String(repeating: "<a>", count: 20) + String(repeating: "</a>", count: 20)),
    ])
    func otherDocumentsAreNotListings(text: String) {
        #expect(throws: ObjectStoreError.unavailable("its response is not a complete object listing")) { try page(text) }
    }

    @Test func anErrorHasWhatCanBeParsed() throws {
        let denied = "<Error><Code> AccessDenied </Code><Message>&quot;b&quot; is private</Message></Error>"
        #expect(try error(403, denied) == .refused("status 403, AccessDenied, \"b\" is private"))
        #expect(try error(503, "<Error><Code>SlowDown</Code><Mess") == .unavailable("status 503, SlowDown"))
        #expect(try error(502, "<html><body><h1>Bad Gateway</h1><hr></body></html>") == .unavailable("status 502"))
    }
}
