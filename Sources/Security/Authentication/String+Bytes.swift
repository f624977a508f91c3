extension String {
    /// Whether both have the same bytes. `==` also accepts canonically equivalent text, which is another name or another password.
    func isSameText(as other: String) -> Bool { utf8.elementsEqual(other.utf8) }

    /// Without leading and trailing ASCII spaces and control characters, as Java's `trim`. Other white space is part of a name.
    var trimmedAsInJava: String {
        var bytes = utf8.drop { $0 <= 0x20 }
        while let last = bytes.last, last <= 0x20 { bytes = bytes.dropLast() }
        return String(decoding: bytes, as: UTF8.self)
    }
}
