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
        var waiting: [(hidesNames: Bool, reply: @Sendable (AdminResponse) -> Void)] = []
    }

    func scrape(hidesNames: Bool, _ reply: @escaping @Sendable (AdminResponse) -> Void) {
        loop.execute {
            self.scrapes.value.waiting.append((hidesNames, reply))
            if !self.scrapes.value.isUnderWay { self.makePage() }
        }
    }

    /// - Parameter survey: nil while the node is starting.
    private func page(_ survey: Survey?, hidesNames: Bool) -> AdminResponse {
        var text = MetricsText(capacity: scrapes.value.pageBytes + scrapes.value.pageBytes / 8)
        if hidesNames, let pseudonyms = access.pseudonyms { text.replacingLabels = { pseudonyms.replace($0, label: $1, of: $2) } }
        if let survey {
            text.write(survey, process: ProcessFigures(), seriesMax: limits.seriesMax)
        } else {
            text.writeStart(process: ProcessFigures())
        }
        reported.write(into: &text)
        scrapes.value.pageBytes = text.buffer.readableBytes
        return .metrics(text.buffer)
    }

    private func makePage() {
        let scrapers = scrapes.value.waiting
        guard !scrapers.isEmpty else { return }
        scrapes.value.waiting = []
        let respond: @Sendable (Survey?) -> Void = { survey in
            for (hidesNames, alike) in Dictionary(grouping: scrapers, by: { $0.hidesNames }) {
                let response = self.page(survey, hidesNames: hidesNames)
                for scraper in alike { scraper.reply(response) }
            }
        }
        guard let node = stage.running?.node else { return respond(nil) }
        scrapes.value.isUnderWay = true
        survey(node).whenComplete { result in
            switch result {
            case .success(let survey): respond(survey)
            case .failure(let error): for scraper in scrapers { scraper.reply(.text(.serviceUnavailable, "\(error)")) }
            }
            self.scrapes.value.isUnderWay = false
            self.makePage()
        }
    }
}
