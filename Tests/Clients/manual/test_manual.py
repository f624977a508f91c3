"""The shell blocks of the README and of the manual's procedures work as written, in the order of the page, in Bash and in an interactive zsh."""

import pathlib
import re

import pytest

from harness.manual import FENCED, SHELL_LANGUAGES, SHELLS, Block, commented_lines, run_blocks, runnable_blocks
from harness.node import ROOT

pytestmark = pytest.mark.sleeps(seconds=120)


@pytest.fixture(params=SHELLS)
def shell(request: pytest.FixtureRequest) -> str:
    return request.param


def blocks_of(page: str) -> list[Block]:
    return runnable_blocks((ROOT / page).read_text())


def run_page(page: str, directory: pathlib.Path, shell: str) -> list[str]:
    return printed_lines(page, blocks_of(page), directory, shell)


def printed_lines(page: str, blocks: list[Block], directory: pathlib.Path, shell: str) -> list[str]:
    """The lines that the commands print. All of them must succeed."""
    transcript = run_blocks(blocks, directory, shell)
    # The first line is all that a short report shows.
    failed = [line for line in transcript.trace.splitlines() if line.startswith("+")][-1:]
    assert transcript.status == 0, f"{page}: {failed}\n{transcript.trace[-4000:]}\nstandard output:\n{transcript.stdout[-2000:]}"
    return transcript.stdout.splitlines()


def test_the_readme_shows_a_record_and_a_failover_with_the_quickstart(tmp_path: pathlib.Path, shell: str) -> None:
    start, stop = "scripts/quickstart && source .build/quickstart/env", "scripts/quickstart --down"
    assert start in (ROOT / "README.md").read_text() and stop in (ROOT / "README.md").read_text()
    lines = printed_lines("README.md", [Block(0, f"{start}\n"), *blocks_of("README.md"), Block(0, f"{stop}\n")], tmp_path, shell)
    assert {"first order", "failover: the cluster is healthy"} <= set(lines)
    assert any(line.endswith(" after: no rebalance") for line in lines) and any(line.endswith(" 0 lost, 0 repeated") for line in lines)
    [shown] = [block["text"] for block in FENCED.finditer((ROOT / "README.md").read_text()) if block["language"] == "text"]
    assert re.sub(r"\d+", "0", shown) in re.sub(r"\d+", "0", "\n".join(lines)), "the README shows this output, with other numbers"


def test_the_operating_procedures_keep_the_data_and_a_restore_returns_to_the_backup(tmp_path: pathlib.Path, shell: str) -> None:
    *procedures, stop = blocks_of("docs/operate/cluster.md")
    blocks = [*procedures, *blocks_of("docs/operate/upgrade.md"), *blocks_of("docs/operate/recovery.md"), stop]
    lines = printed_lines("cluster.md, upgrade.md and recovery.md", blocks, tmp_path, shell)
    assert lines.count("first order") == 2, "consumed after a node was replaced, and after the restore"
    assert "order after the backup" not in lines


def test_the_security_procedures_let_authorized_users_produce_and_consume(tmp_path: pathlib.Path, shell: str) -> None:
    assert run_page("docs/operate/security.md", tmp_path, shell).count("order from alice") == 2, "consumed before and after the CA was replaced"


def test_the_schema_recipes_register_two_versions(tmp_path: pathlib.Path, shell: str) -> None:
    assert "orders-value: version 2, id 2" in run_page("docs/start/schemas.md", tmp_path, shell)


def test_the_recipes_copy_a_record_and_a_tombstone_and_find_the_node_healthy(tmp_path: pathlib.Path, shell: str) -> None:
    start = Block(0, "martlet serve >log 2>&1 &\nuntil martlet health; do sleep 1; done\n")
    read_copy = Block(0, "martlet consume orders-copy --format 'copied %k %V\\n'\n")
    blocks = [start, *blocks_of("docs/start/tools.md"), read_copy, *blocks_of("docs/operate/monitoring.md")]
    assert {"copied k1 2", "copied k1 -1", "all is well"} <= set(printed_lines("tools.md and monitoring.md", blocks, tmp_path, shell))


def test_the_queue_page_rejects_a_record_and_redrives_it(tmp_path: pathlib.Path, shell: str) -> None:
    start = Block(0, "martlet serve >log 2>&1 &\nuntil martlet health; do sleep 0.2; done\n")
    assert printed_lines("queues.md", [start, *blocks_of("docs/start/queues.md")], tmp_path, shell).count("second message") == 2


def test_the_start_pages_work_in_order_on_one_node(tmp_path: pathlib.Path, shell: str) -> None:
    start, *schemas = blocks_of("docs/start/schemas.md")
    readme = blocks_of("README.md")[0]
    blocks = [start, readme, *blocks_of("docs/start/tools.md"), *blocks_of("docs/start/queues.md"), *schemas]
    assert {"first order", "second message", "orders-value: version 2, id 2"} <= set(printed_lines("the start pages", blocks, tmp_path, shell))


def test_a_failing_command_stops_the_page(tmp_path: pathlib.Path, shell: str) -> None:
    transcript = run_blocks([Block(3, "echo before\nmartlet health | cat\n"), Block(9, "echo after\n")], tmp_path, shell)
    assert transcript.status == 1
    assert "before" in transcript.stdout and "after" not in transcript.stdout.splitlines()
    assert "block at line 3" in transcript.trace


def test_zsh_gets_the_blocks_as_if_they_were_pasted(tmp_path: pathlib.Path) -> None:
    assert run_blocks([Block(1, "echo one # two\n")], tmp_path, "zsh").stdout == "one # two\n"


def test_no_shell_block_has_a_comment() -> None:
    """This includes the blocks that no test runs, and the examples of the help texts."""
    pages = [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")]
    blocks = [(page, block["text"]) for page in pages for block in FENCED.finditer(page.read_text()) if block["language"] in SHELL_LANGUAGES]
    assert [f"{page.name}: {line}" for page, text in blocks for line in commented_lines(text)] == []


def test_only_a_comment_with_a_reason_exempts_commands() -> None:
    page = "<!-- not run: needs systemd -->\n```sh\na\n```\n<!-- run without `b`: slow -->\n```sh\nb  # slow\nbb\n```\n1. Step\n   ```sh\n   c\n   ```\n"
    assert runnable_blocks(page + "```yaml\nd: 1\n```\n") == [Block(6, "bb\n"), Block(11, "c\n")]
    for malformed in ("<!-- not run -->\n```sh\na\n```\n", "<!-- run without `b`: slow -->\n```sh\na\n```\n", "```\na\n```\n"):
        with pytest.raises(ValueError):
            runnable_blocks(malformed)
