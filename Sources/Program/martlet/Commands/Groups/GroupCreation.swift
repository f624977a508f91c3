import ArgumentParser
import ClusterTools
import DisplayText
import Glibc
import KafkaClient

/// A reset creates a group that does not exist. That is how a script seeds a new group, and also what a mistyped name does.
///
/// The name cannot tell the two apart, because `orders-v2` may well be seeded next to `orders-v1`. So a similar name never makes a script
/// fail: the creation is reported, and only a person at a terminal is asked first.
struct GroupCreation {
    private let group: String
    private let isIntended: Bool
    /// Names the existing groups that are spelt similarly; empty if there are none.
    private var suggestion = ""

    /// Nil if the group exists.
    /// - Parameter create: true for --create, false for --no-create, and nil for neither.
    init?(of description: GroupDescription, create: Bool?, _ client: KafkaClient) async throws(KafkaClientError) {
        if description.exists { return nil }
        if create == false { throw await GroupMessages.notFound(description.id, client) }
        group = description.id
        isIntended = create == true
        guard !isIntended else { return }
        do throws(KafkaClientError) {
            suggestion = try await GroupMessages.suggestion(for: group, client)
        } catch {
            Console.note("listing the groups to check the name \(ShownName(group)) failed: \(error)")
        }
    }

    /// Ends a sentence about the group.
    private var ending: String { suggestion.isEmpty ? "." : suggestion }

    /// Call this before the commit.
    func confirm() throws {
        guard !suggestion.isEmpty, Confirmation.isTerminal(STDIN_FILENO), Confirmation.isTerminal(STDERR_FILENO) else { return }
        Console.note("Group \(ShownName(group)) does not exist\(ending) To create it, type yes (--create skips this question):")
        guard readLine() != "yes" else { return }
        Console.note("nothing was changed")
        throw ExitCode.failure
    }

    func report(executed: Bool) {
        guard executed else { return Console.note("group \(ShownName(group)) does not exist: --execute would create it\(ending)") }
        let advice = " If that was a mistake, run `\(ShownName(group).command("martlet groups delete"))`."
        Console.note("created group \(ShownName(group)), which did not exist\(ending)" + (isIntended ? "" : advice))
    }
}
