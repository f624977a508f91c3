import CPCRE2

/// A regular expression over UTF-8, compiled by PCRE2. PCRE2 backtracks, so every search has limits.
package final class CompiledPattern: Sendable {
    package struct Options: OptionSet, Sendable {
        package let rawValue: UInt32

        package init(rawValue: UInt32) { self.rawValue = rawValue }

        /// A match must cover the whole text.
        package static let wholeText = Options(rawValue: PCRE2_ANCHORED | PCRE2_ENDANCHORED)
        /// `\u`, `[]` and `$` mean what they mean in JavaScript.
        package static let javaScript = Options(rawValue: PCRE2_ALT_BSUX | PCRE2_ALLOW_EMPTY_CLASS | PCRE2_DOLLAR_ENDONLY)
        /// A search reports each step, which ``CompiledPattern/isFound(in:memoryKilobytesMax:meter:)`` requires.
        package static let metered = Options(rawValue: PCRE2_AUTO_CALLOUT)
    }

    package struct Invalid: Error {
        fileprivate let code: Int32

        /// Whether no dialect accepts the pattern. Otherwise it may only use a construct that PCRE2 lacks.
        package var isMalformed: Bool {
            [
                PCRE2_ERROR_END_BACKSLASH, PCRE2_ERROR_MISSING_SQUARE_BRACKET, PCRE2_ERROR_QUANTIFIER_INVALID,
                PCRE2_ERROR_MISSING_CLOSING_PARENTHESIS, PCRE2_ERROR_UNMATCHED_CLOSING_PARENTHESIS,
            ].contains(code)
        }

        package var message: String {
            var bytes = [UInt8](repeating: 0, count: 256)
            let length = pcre2_get_error_message_8(code, &bytes, 256)
            return String(decoding: bytes.prefix(max(0, Int(length))), as: UTF8.self)
        }
    }

    /// The search was abandoned, so it is unknown whether the text matches.
    package struct TooExpensive: Error {}

    /// The byte ranges of a match and of its groups; nil for a group that did not participate.
    package typealias Groups = [Range<Int>?]

    /// PCRE2 only reads compiled code, so threads may share it.
    private nonisolated(unsafe) let code: OpaquePointer

    package init(_ text: String, options: Options = []) throws(Invalid) {
        var problem: Int32 = 0
        var place = 0
        // `\C` matches one byte, and so could leave a search in the middle of a character.
        let flags = options.rawValue | PCRE2_UTF | PCRE2_NEVER_BACKSLASH_C
        guard let code = pcre2_compile_8(text, text.utf8.count, flags, &problem, &place, nil) else { throw Invalid(code: problem) }
        self.code = code
    }

    deinit { pcre2_code_free_8(code) }

    package var compiledBytes: Int {
        var size = 0
        pcre2_pattern_info_8(code, UInt32(PCRE2_INFO_SIZE), &size)
        return size
    }

    package var hasBackReferences: Bool {
        var highest: UInt32 = 0
        pcre2_pattern_info_8(code, UInt32(PCRE2_INFO_BACKREFMAX), &highest)
        return highest > 0
    }

    /// The first match at or after the byte `start`, with its first `groupCount` groups.
    package func firstMatch(
        in text: [UInt8], from start: Int = 0, groupCount: Int = 0, memoryKilobytesMax: UInt32, stepsMax: UInt32
    ) throws(TooExpensive) -> Groups? {
        var groups: Groups?
        _ = try search(groupCount: groupCount, memoryKilobytesMax: memoryKilobytesMax) { found, context in
            pcre2_set_match_limit_8(context, stepsMax)
            let outcome = pcre2_match_8(code, text, text.count, start, 0, found, context)
            guard outcome >= 0, let offsets = pcre2_get_ovector_pointer_8(found) else { return outcome }
            // Zero means that more groups have matched than were requested.
            let filled = outcome == 0 ? groupCount + 1 : Int(outcome)
            groups = (0...groupCount).map { group in
                // The offsets of a group that did not participate have all bits set.
                guard group < filled, offsets[2 * group] >= 0 else { return nil }
                let end = offsets[2 * group + 1]
                // Before PCRE2 10.38, `\K` in a lookahead can put the start after the end.
                return min(offsets[2 * group], end)..<end
            }
            return outcome
        }
        return groups
    }

    /// Whether a pattern with the option `metered` is found anywhere in the text.
    package func isFound(in text: String, memoryKilobytesMax: UInt32, meter: inout SearchMeter) throws(TooExpensive) -> Bool {
        try search(groupCount: 0, memoryKilobytesMax: memoryKilobytesMax) { found, context in
            withUnsafeMutablePointer(to: &meter) { meter in
                pcre2_set_callout_8(context, { CompiledPattern.charge($0, to: $1) }, meter)
                return pcre2_match_8(code, text, text.utf8.count, 0, 0, found, context)
            }
        }
    }

    /// Runs `match` with PCRE2's match data and context, and interprets the code that it returns.
    private func search(
        groupCount: Int, memoryKilobytesMax: UInt32, match: (OpaquePointer, OpaquePointer) -> Int32
    ) throws(TooExpensive) -> Bool {
        let found = pcre2_match_data_create_8(UInt32(groupCount + 1), nil)
        let context = pcre2_match_context_create_8(nil)
        defer {
            pcre2_match_data_free_8(found)
            pcre2_match_context_free_8(context)
        }
        guard let found, let context else { throw TooExpensive() }
        pcre2_set_heap_limit_8(context, memoryKilobytesMax)
        let outcome = match(found, context)
        guard outcome >= PCRE2_ERROR_NOMATCH else { throw TooExpensive() }
        return outcome != PCRE2_ERROR_NOMATCH
    }

    private static func charge(_ step: UnsafeMutablePointer<pcre2_callout_block_8>?, to data: UnsafeMutableRawPointer?) -> Int32 {
        guard let step, let meter = data?.assumingMemoryBound(to: SearchMeter.self) else { return PCRE2_ERROR_CALLOUT }
        meter.pointee.chargeStep(to: step.pointee.current_position)
        return meter.pointee.left < 0 ? PCRE2_ERROR_CALLOUT : 0
    }
}
