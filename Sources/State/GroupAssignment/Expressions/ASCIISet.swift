/// The ASCII characters of a character class. The others cannot occur in a topic name.
struct ASCIISet: Hashable, Sendable {
    private var bits: UInt128 = 0

    static let all = ASCIISet().inverted
    static let word = ASCIISet(ranges: "09AZaz__")

    init() {}

    /// - Parameter ignoringCase: Also include the other case of each letter.
    init(_ range: ClosedRange<UInt32>, ignoringCase: Bool = false) {
        if range.lowerBound < 128 { bits = (.max << range.lowerBound) & (.max >> (127 - min(127, range.upperBound))) }
        guard ignoringCase else { return }
        // The Kelvin sign and the long s are the only other characters that fold to ASCII letters.
        if range.contains(0x212A) { bits |= 1 << UInt8(ascii: "k") }
        if range.contains(0x17F) { bits |= 1 << UInt8(ascii: "s") }
        self = withBothCases
    }

    /// - Parameter ranges: The first and the last character of each range.
    private init(ranges: String) {
        let bounds = ranges.unicodeScalars.map(\.value)
        for index in stride(from: 0, to: bounds.count, by: 2) { formUnion(ASCIISet(bounds[index]...bounds[index + 1])) }
    }

    private init(bits: UInt128) { self.bits = bits }

    var inverted: ASCIISet { ASCIISet(bits: ~bits) }

    var withBothCases: ASCIISet {
        let upper: UInt128 = 0x3FF_FFFF << 65
        return ASCIISet(bits: bits | (bits & upper) << 32 | (bits >> 32) & upper)
    }

    func contains(_ character: UInt8) -> Bool { bits >> character & 1 != 0 }

    mutating func formUnion(_ other: ASCIISet) { bits |= other.bits }

    /// `\d`, `\s` and `\w`.
    static let perlClasses: [Unicode.Scalar: ASCIISet] = ["d": ASCIISet(ranges: "09"), "s": ASCIISet(ranges: "\t\n\u{c}\r  "), "w": word]

    /// The names in `[[:alpha:]]`.
    static let posixClasses = [
        "alnum": "09AZaz", "alpha": "AZaz", "ascii": "\0\u{7f}", "blank": "\t\t  ", "cntrl": "\0\u{1f}\u{7f}\u{7f}", "digit": "09",
        "graph": "!~", "lower": "az", "print": " ~", "punct": "!/:@[`{~", "space": "\t\r  ", "upper": "AZ", "word": "09AZaz__",
        "xdigit": "09AFaf",
    ].mapValues { ASCIISet(ranges: $0) }

    /// The names in `\p{Lu}`: general categories and scripts.
    static let unicodeClasses: [String: ASCIISet] = {
        let categories = [
            "Cc": "\0\u{1f}\u{7f}\u{7f}", "Ll": "az", "Lu": "AZ", "Nd": "09", "Pc": "__", "Pd": "--", "Pe": "))]]}}",
            "Po": "!#%'**,,./:;?@\\\\", "Ps": "(([[{{", "Sc": "$$", "Sk": "^^``", "Sm": "++<>||~~", "Zs": "  ",
        ].mapValues { ASCIISet(ranges: $0) }
        var classes = categories
        for (name, set) in categories { classes[String(name.prefix(1)), default: ASCIISet()].formUnion(set) }
        for name in classesWithoutASCII.split(whereSeparator: \.isWhitespace) { classes[String(name)] = ASCIISet() }
        let letters = ASCIISet(ranges: "AZaz")
        return classes.merging(["Any": all, "Latin": letters, "Common": letters.inverted]) { first, _ in first }
    }()

    private static let classesWithoutASCII = """
        Cf Co Cs Lm Lo Lt M Mc Me Mn Nl No Pf Pi So Zl Zp
        Adlam Ahom Anatolian_Hieroglyphs Arabic Armenian Avestan Balinese Bamum Bassa_Vah Batak Bengali Bhaiksuki Bopomofo Brahmi Braille
        Buginese Buhid Canadian_Aboriginal Carian Caucasian_Albanian Chakma Cham Cherokee Chorasmian Coptic Cuneiform Cypriot Cyrillic
        Deseret Devanagari Dives_Akuru Dogra Duployan Egyptian_Hieroglyphs Elbasan Elymaic Ethiopic Georgian Glagolitic Gothic Grantha
        Greek Gujarati Gunjala_Gondi Gurmukhi Han Hangul Hanifi_Rohingya Hanunoo Hatran Hebrew Hiragana Imperial_Aramaic Inherited
        Inscriptional_Pahlavi Inscriptional_Parthian Javanese Kaithi Kannada Katakana Kayah_Li Kharoshthi Khitan_Small_Script Khmer
        Khojki Khudawadi Lao Lepcha Limbu Linear_A Linear_B Lisu Lycian Lydian Mahajani Makasar Malayalam Mandaic Manichaean Marchen
        Masaram_Gondi Medefaidrin Meetei_Mayek Mende_Kikakui Meroitic_Cursive Meroitic_Hieroglyphs Miao Modi Mongolian Mro Multani
        Myanmar Nabataean Nandinagari New_Tai_Lue Newa Nko Nushu Nyiakeng_Puachue_Hmong Ogham Ol_Chiki Old_Hungarian Old_Italic
        Old_North_Arabian Old_Permic Old_Persian Old_Sogdian Old_South_Arabian Old_Turkic Oriya Osage Osmanya Pahawh_Hmong Palmyrene
        Pau_Cin_Hau Phags_Pa Phoenician Psalter_Pahlavi Rejang Runic Samaritan Saurashtra Sharada Shavian Siddham SignWriting Sinhala
        Sogdian Sora_Sompeng Soyombo Sundanese Syloti_Nagri Syriac Tagalog Tagbanwa Tai_Le Tai_Tham Tai_Viet Takri Tamil Tangut Telugu
        Thaana Thai Tibetan Tifinagh Tirhuta Ugaritic Vai Wancho Warang_Citi Yezidi Yi Zanabazar_Square
        """
}
