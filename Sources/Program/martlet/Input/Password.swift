public import ArgumentParser
public import Authentication
import Glibc
import NodeConfig

/// Reads passwords. They never come from arguments, which every user of the machine can see.
enum Password {
    /// The first line of a file.
    static func read(_ path: String) throws -> String {
        do throws(FileProblem) { return try PasswordText.read(path) } catch { throw ValidationError("\(error)") }
    }

    static var canPrompt: Bool { isatty(STDIN_FILENO) == 1 }

    /// Prompts on the terminal, without echo. If standard input is not a terminal, reads its first line.
    ///
    /// - Parameter advice: the other ways to give the password, for the error if there is none.
    static func ask(_ prompt: String, advice: String? = nil) throws -> String {
        guard canPrompt else { return try first(of: readLine() ?? "", from: "standard input", advice: advice) }
        guard let typed = getpass("\(prompt): ") else { throw ValidationError("there is no terminal to prompt for a password") }
        return try first(of: String(cString: typed), from: "the terminal", advice: advice)
    }

    private static func first(of text: String, from place: String, advice: String?) throws -> String {
        do throws(FileProblem) { return try PasswordText.firstLine(of: text, from: place) } catch {
            throw ValidationError("\(error)" + (advice.map { ": \($0)" } ?? ""))
        }
    }
}

extension LoginMechanism: ExpressibleByArgument {
    public init?(argument: String) { self.init(name: argument.uppercased()) }
    public var defaultValueDescription: String { name }
}

extension ScramMechanism: ExpressibleByArgument {
    public init?(argument: String) { self.init(name: argument.uppercased()) }
    public var defaultValueDescription: String { name }
}
