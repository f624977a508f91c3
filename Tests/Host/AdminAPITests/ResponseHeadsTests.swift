import NIOCore
import NIOHTTP1
import Testing

@testable import AdminAPI

@Suite final class ResponseHeadsTests {
    private var heads = ResponseHeads()

    private func head(_ response: AdminResponse, version: HTTPVersion = .http1_1, isLast: Bool = false, at time: Int = 0) -> String {
        String(buffer: heads.encode(response, version: version, isLast: isLast, room: 0, at: time))
    }

    @Test func aHeadHasTheDateAndTheLength() {
        let lines = [
            "HTTP/1.1 200 OK", "Content-Type: text/plain; charset=utf-8", "Cache-Control: no-store", "Date: Thu, 01 Jan 1970 00:00:00 GMT",
            "Content-Length: 3", "Connection: keep-alive", "", "",
        ]
        #expect(head(.text(.ok, "ab")) == lines.joined(separator: "\r\n"))
    }

    @Test func aHeadKeepsNothingOfThePreviousOne() {
        var response = AdminResponse.text(.ok, "a")
        response.headers.add(name: "Set-Cookie", value: "first")
        #expect(head(response).contains("first"))
        response.headers.replaceOrAdd(name: "Set-Cookie", value: "second")
        #expect(head(response).contains("second"))
        #expect(!head(.text(.ok, "a")).contains("Set-Cookie"))
        #expect(head(.text(.ok, "abc"), isLast: true).hasSuffix("Content-Length: 4\r\nConnection: close\r\n\r\n"))
        #expect(head(.text(.notFound, "a")).hasPrefix("HTTP/1.1 404 Not Found\r\n"))
        #expect(head(.text(.notFound, "a"), version: .http1_0).hasPrefix("HTTP/1.0 404"))
        #expect(head(.text(.notFound, "a"), version: .http1_0, at: 1).contains("00:00:01 GMT"))
    }

    @Test(arguments: [HTTPResponseStatus.noContent, .notModified]) func aStatusWithoutABodyHasNoLength(status: HTTPResponseStatus) {
        #expect(!head(AdminResponse(status, "text/plain", ByteBuffer())).contains("Content-Length"))
    }
}
