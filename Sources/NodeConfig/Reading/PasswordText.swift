/// Extracts a password from a file or from typed input. The password is the first line.
package enum PasswordText {
    package static func read(_ path: String) throws(FileProblem) -> String {
        let text: String
        do throws(FileProblem) {
            text = try TextFile.read(path)
        } catch {
            throw FileProblem(description: "\(path) cannot be read: \(error)")
        }
        return try firstLine(of: text, from: path)
    }

    /// - Parameter source: where the text came from, for the error message.
    package static func firstLine(of text: String, from source: String) throws(FileProblem) -> String {
        let line = text.split(whereSeparator: \.isNewline).first.map(String.init) ?? ""
        guard !line.isEmpty else { throw FileProblem(description: "no password was read from \(source)") }
        return line
    }
}
