import Environment
package import KafkaClient
import Platform

/// The offsets to read in one partition.
package struct ReadRange {
    package var start: Int64
    /// Not included, and at most `logEnd`.
    package var end: Int64
    /// The end offset when the command started. With read_committed, it is the last stable offset.
    package let logEnd: Int64
}

/// Where `consume` starts and stops, before that is resolved to offsets.
package struct ReadBounds: Equatable {
    package enum Position: Equatable {
        case point(StartPoint)
        case afterStart(Int64)
        case beforeEnd(Int64)
    }

    /// The times from 2001 to 2286, which have 13 digits. Such a number is a time unless a partition has that offset.
    private static let plausibleTimes: Range<Int64> = 1_000_000_000_000..<10_000_000_000_000

    package var from: Position?
    package var until: Position?
}

extension ReadBounds {
    /// From the start of each partition.
    package init(until: Position?) { self.init(from: nil, until: until) }

    /// - Parameters:
    ///   - offsets: the values of `--offset`, in the syntax of kcat or rpk.
    ///   - outputs: the values that `--output` accepts, because users confuse the two options.
    package init(
        from: String?, until: String?, offsets: [String], outputs: [String] = [], now: Int64 = MachineClock().wallTime.milliseconds
    ) throws {
        func read(_ flag: String, _ text: String) throws -> Position {
            guard let position = Self.position(text, now) else {
                throw InvalidArgument(
                    "\(flag) \(text): expected earliest, latest, an offset, -N, a date, a time with its zone such as "
                        + "2026-11-22T10:00:00Z, or a relative time such as -1h")
            }
            return position
        }
        self.init(from: try from.map { try read("--from", $0) }, until: try until.map { try read("--until", $0) })
        for text in offsets where text != "stored" {
            guard let window = Self.window(text, now) else {
                let advice = outputs.contains(text) ? "; did you mean --output \(text)?" : ""
                throw InvalidArgument("--offset \(text): expected start, end, N, -N, +N, N:M, s@MS, e@MS or @TIME:TIME\(advice)")
            }
            guard self.from == nil || window.from == nil, self.until == nil || window.until == nil else {
                throw InvalidArgument("--offset \(text): another option has already set that end of the range")
            }
            self.from = self.from ?? window.from
            self.until = self.until ?? window.until
        }
        switch (self.from, self.until) {
        case (.point(.offset(let first))?, .point(.offset(let end))?), (.point(.timestamp(let first))?, .point(.timestamp(let end))?):
            if end < first { throw InvalidArgument("the range ends before it starts") }
        default: break
        }
    }

    private static func position(_ text: String, _ now: Int64) -> Position? {
        if ["earliest", "beginning", "start", "oldest"].contains(text) { return .point(.earliest) }
        if ["latest", "end", "newest"].contains(text) { return .point(.latest) }
        if text == "now" { return .point(.timestamp(now)) }
        guard let number = Int64(text), number != .min else { return StartPoint.time(text, after: now).map { .point(.timestamp($0)) } }
        return text.hasPrefix("-") ? .beforeEnd(-number) : .point(.offset(number))
    }

    private static func window(_ text: String, _ now: Int64) -> ReadBounds? {
        if text.hasPrefix("s@") || text.hasPrefix("e@") {
            guard let time = position(String(text.dropFirst()), now) else { return nil }
            return text.hasPrefix("s") ? ReadBounds(from: time, until: nil) : ReadBounds(from: nil, until: time)
        }
        let hasTimes = text.hasPrefix("@")
        let body = text.dropFirst(hasTimes ? 1 : 0)
        func read(_ part: Substring, after base: Int64) -> Position? {
            guard let number = Int64(part), number >= 0 else {
                // rpk writes a positive duration without its sign.
                return position(String(part), base) ?? (hasTimes ? position("+" + part, base) : nil)
            }
            guard hasTimes else { return part.hasPrefix("+") ? .afterStart(number) : .point(.offset(number)) }
            return .point(.timestamp(part.count <= 10 ? number * 1000 : number))
        }
        // A time has colons of its own, so try each colon as the one between the two ends. The date parser ignores what follows a zone.
        for colon in body.indices where body[colon] == ":" {
            let first = body[..<colon]
            let second = body[colon...].dropFirst()
            // The minutes of a zone such as +01:00 are not an end.
            if first.wholeMatch(of: /.*:.*[+-]\d\d/) != nil { continue }
            let from = read(first, after: now)
            // As in rpk, a duration at the end counts from the start, unless the start is a duration too.
            var base = now
            if case .point(.timestamp(let time))? = from, StartPoint.time(String(first), after: 0) ?? time == time { base = time }
            let until = read(second, after: base)
            if from != nil || first.isEmpty, until != nil || second.isEmpty { return ReadBounds(from: from, until: until) }
            if from != nil { return nil }
        }
        return read(body, after: now).map { ReadBounds(from: $0, until: nil) }
    }

    /// Where a group starts in partitions that have no committed offset.
    package func groupStart() throws -> OffsetSpec {
        if until != nil { throw InvalidArgument("--until and --group exclude each other") }
        switch from {
        case nil, .point(.earliest)?: return .earliest
        case .point(.latest)?: return .latest
        case .point(.timestamp(let time))?: return .timestamp(time)
        case .point(.offset(let time))? where Self.plausibleTimes.contains(time): return .timestamp(time)
        default:
            throw InvalidArgument("with --group, --from must be earliest, latest or a time; `martlet groups reset-offsets` sets offsets")
        }
    }

    /// The bounds for a partition that can be read only later. Its end may have moved by then, so the present time stands for it.
    package func postponed(skippingOld: Bool) -> ReadBounds {
        guard skippingOld || from == .point(.latest) else { return self }
        return ReadBounds(from: .point(.timestamp(MachineClock().wallTime.milliseconds)), until: until)
    }

    /// Leaves out the partitions that are unavailable.
    ///
    /// - Throws: if the window starts at an offset that has been deleted.
    package func ranges(in places: [TopicPartition], _ lookup: inout AvailableOffsets, committedOnly: Bool) async throws -> [TopicPartition:
        ReadRange]
    {
        let starts = try await lookup.offsets(of: .earliest, in: places)
        let ends = try await lookup.offsets(of: .latest, in: places, committedOnly: committedOnly)
        func resolve(_ position: Position) async throws -> [TopicPartition: Int64] {
            switch position {
            case .point(.earliest): return starts
            case .point(.latest): return ends
            case .point(.offset(let time)) where Self.plausibleTimes.contains(time) && ends.values.allSatisfy({ $0 < time }):
                return try await resolve(.point(.timestamp(time)))
            case .point(.offset(let offset)): return ends.mapValues { _ in offset }
            case .point(.timestamp(let time)):
                let found = try await lookup.offsets(of: .timestamp(time), in: places, committedOnly: committedOnly)
                return ends.merging(found) { end, found in found < 0 ? end : found }
            case .afterStart(let count): return starts.merging(ends) { start, end in start + max(0, min(count, end - start)) }
            case .beforeEnd(let count): return starts.merging(ends) { start, end in max(start, end - count) }
            }
        }
        let firsts = try await resolve(from ?? .point(.earliest))
        let lasts = try await resolve(until ?? .point(.latest))
        var ranges: [TopicPartition: ReadRange] = [:]
        for place in places where lookup.unavailable[place] == nil {
            guard let logStart = starts[place], let logEnd = ends[place], let first = firsts[place], let last = lasts[place] else {
                throw KafkaClientError.invalid("partition \(place) no longer exists")
            }
            if case .point(.offset)? = from, first < logStart {
                throw KafkaClientError.refused(
                    .offsetOutOfRange, about: "offset \(first) of \(place)",
                    detail: "the partition starts at offset \(logStart), and earlier records were deleted; --from earliest starts there")
            }
            ranges[place] = ReadRange(start: first, end: min(last, logEnd), logEnd: logEnd)
        }
        return ranges
    }
}
