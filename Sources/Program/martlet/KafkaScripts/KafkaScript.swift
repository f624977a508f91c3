import ClusterTools
import DisplayText
import Glibc
import KafkaClient
import NodeConfig

/// One of Kafka's command-line scripts. The program acts as that script when it is started through a link with the script's name.
protocol KafkaScript {
    /// Without `.sh`.
    static var name: String { get }
    /// The supported options, in the notation of ``ScriptArguments``.
    static var options: String { get }

    static func run(_ arguments: ScriptArguments) async throws

    /// Prints a failure where Kafka's script prints it, because other scripts search the output. It may have several lines.
    static func report(_ failure: String)
}

extension KafkaScript {
    static func report(_ failure: String) { Console.noteDocument(failure) }

    /// Returns the exit status.
    static func main(_ words: [String]) async -> Int32 {
        let usage = "Martlet's \(name) supports these options:\n\(ScriptArguments.help(options))"
        do {
            let arguments = try ScriptArguments(words, options: options + " help version")
            if arguments.has("version") {
                Console.line("\(Release.version) (Martlet)")
            } else if words.isEmpty || arguments.has("help") {
                Console.noteDocument(usage)
                return EXIT_FAILURE
            } else {
                try await run(arguments)
            }
            return EXIT_SUCCESS
        } catch ScriptError.usage(let problem) {
            Console.noteDocument("\(problem.plain())\n\(usage)")
        } catch ScriptError.failed(let problem) {
            report(problem)
        } catch {
            report(ErrorText.message(for: error).plain())
        }
        return EXIT_FAILURE
    }
}

enum ScriptError: Error, Equatable {
    /// The command line is wrong, and nothing was done.
    case usage(String)
    case failed(String)
}

enum KafkaScripts {
    /// The script that a program's path stands for. `packaging/image-root` creates a link for each.
    static func script(at path: String) -> (any KafkaScript.Type)? {
        let all: [any KafkaScript.Type] = [
            TopicsScript.self, APIVersionsScript.self, ClusterScript.self, ConfigsScript.self, ConsumerGroupsScript.self,
            ConsoleProducerScript.self, ConsoleConsumerScript.self,
        ]
        let name = String(path.split(separator: "/").last ?? "")
        return all.first { name == $0.name || name == $0.name + ".sh" }
    }
}

/// A table as Kafka's scripts print it. Each column has a minimum width.
struct ScriptTable {
    private let columns: [(head: String, width: Int)]
    var rows: [[String]] = []

    init(_ columns: KeyValuePairs<String, Int>) { self.columns = columns.map { ($0.key, $0.value) } }

    func lines(without hidden: [String] = []) -> [String] {
        let shown = columns.indices.filter { !hidden.contains(columns[$0].head) }
        let lines = [columns.map(\.head)] + rows.map { $0.map { $0.plain() } }
        let widths = columns.indices.map { index in lines.reduce(columns[index].width) { max($0, $1[index].count) } }
        func cell(_ line: [String], _ index: Int) -> String {
            line[index] + String(repeating: " ", count: index == shown.last ? 0 : widths[index] - line[index].count)
        }
        return lines.map { line in shown.map { cell(line, $0) }.joined(separator: " ") }
    }
}

/// The regular expression of `--topic` and `--include`. As in Kafka, it must match a whole name, and a comma separates alternatives.
struct ScriptTopicPattern {
    private let expression: Regex<AnyRegexOutput>

    init(_ text: String) throws {
        do {
            expression = try Regex(text.filter { !" \"'".contains($0) }.replacing(",", with: "|"))
        } catch {
            throw ScriptError.failed("\(text) is an invalid regex.")
        }
    }

    func topics(in cluster: ClusterView) -> [ClusterView.Topic] { cluster.topics.filter { $0.name.wholeMatch(of: expression) != nil } }
}
