import Environment
import NIOCore
import PrometheusText
import Storage

// The metrics page. One page is built at a time and waiting scrapers share it, so more scrapers do not add load.

extension AdminRouter {
    /// The state of scraping. Confined to the admin event loop.
    struct Scrapes {
        var isUnderWay = false
        /// The size of the last page, as an estimate for the next.
        var pageBytes = 4096
        /// Cached timestamps of the groups' first unread records, in milliseconds since the epoch.
        var times: [PartitionOffset: Int64] = [:]
        var waiting: [@Sendable (AdminResponse) -> Void] = []
    }

    func scrape(_ reply: @escaping @Sendable (AdminResponse) -> Void) {
        loop.execute {
            self.scrapes.value.waiting.append(reply)
            if !self.scrapes.value.isUnderWay { self.makePage() }
        }
    }

    private func page(_ survey: Survey) -> ByteBuffer {
        let capacity = scrapes.value.pageBytes + scrapes.value.pageBytes / 8
        var text = MetricsText(survey, process: ProcessFigures(), seriesMax: limits.seriesMax, capacity: capacity)
        reported.write(into: &text)
        scrapes.value.pageBytes = text.buffer.readableBytes
        return text.buffer
    }

    private func makePage() {
        let replies = scrapes.value.waiting
        guard !replies.isEmpty else { return }
        scrapes.value.waiting = []
        guard let node = stage.running?.node else {
            var text = MetricsText(process: ProcessFigures())
            reported.write(into: &text)
            for reply in replies { reply(.metrics(text.buffer)) }
            return
        }
        scrapes.value.isUnderWay = true
        survey(node).whenComplete { result in
            let response: AdminResponse =
                switch result {
                case .success(let survey): .metrics(self.page(survey))
                case .failure(let error): .text(.serviceUnavailable, "\(error)")
                }
            for reply in replies { reply(response) }
            self.scrapes.value.isUnderWay = false
            self.makePage()
        }
    }
}
