extension String {
    /// Java's `toLowerCase(Locale.ENGLISH)`. Unlike `lowercased()`, it writes a sigma as ς if that is the last cased letter of a word, and
    /// not the only one.
    var lowercasedAsInJava: String {
        let scalars = Array(unicodeScalars)
        return scalars.indices.map { index in
            let isFinalSigma =
                scalars[index] == "Σ" && Self.wordHasCasedLetter(scalars[..<index].reversed())
                && !Self.wordHasCasedLetter(Array(scalars[(index + 1)...]))
            return isFinalSigma ? "ς" : scalars[index].properties.lowercaseMapping
        }.joined()
    }

    /// - Parameter scalars: what is on one side of a letter, the nearest first.
    private static func wordHasCasedLetter(_ scalars: [Unicode.Scalar]) -> Bool {
        var followsLetter = true
        for (index, scalar) in scalars.enumerated() {
            let properties = scalar.properties
            if properties.isCased { return true }
            if properties.isGraphemeExtend { continue }
            // To Java's word iterator, one of these between two letters does not end the word.
            let joinsLetters =
                followsLetter && "-_.'\"".unicodeScalars.contains(scalar)
                && scalars.dropFirst(index + 1).first?.properties.isAlphabetic ?? false
            guard properties.isAlphabetic || properties.numericType != nil || joinsLetters else { return false }
            followsLetter = properties.isAlphabetic
        }
        return false
    }
}
