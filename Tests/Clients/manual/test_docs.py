"""The command reference matches the program's help, and the manual's checks find broken links, long texts and unexplained codes."""

import os
import re
import sys
from pathlib import Path

import pytest

from harness.node import ROOT, binary
from harness.roots import run

pytestmark = pytest.mark.computes

GENERATOR = "packaging/command_reference.py"


def command_reference(*wrapper: str) -> str:
    return run(*wrapper, sys.executable, ROOT / GENERATOR, binary())


def test_the_command_reference_is_up_to_date() -> None:
    if (ROOT / "docs/reference/commands.md").read_text() != command_reference():
        pytest.fail(f"docs/reference/commands.md is out of date. Regenerate it with: {GENERATOR} {os.path.relpath(binary(), ROOT)} >docs/reference/commands.md")


def test_the_command_reference_does_not_depend_on_the_machine_or_the_version() -> None:
    page = command_reference()
    one_core = ("taskset", "--cpu-list", str(min(os.sched_getaffinity(0))))
    assert command_reference("env", "COLUMNS=40", "LC_ALL=C", "TZ=Asia/Tokyo", "MARTLET_USER=alice", "PYTHONHASHSEED=1", *one_core) == page
    assert run(binary(), "--version").strip() not in page and binary() not in page


def test_the_command_reference_lists_the_options_that_help_prints() -> None:
    sections = dict(re.findall(r"^##+ ([^\n]+)\n(.*?)(?=^##|\Z)", command_reference(), re.MULTILINE | re.DOTALL))
    for command in ("serve", "topics create", "groups reset-offsets"):
        section = sections[f"martlet {command}"]
        if "(#connection-options)" in section:
            section += sections["Connection options"]
        options = run(binary(), *command.split(), "--help").partition("OPTIONS:")[2]
        printed = set(re.findall(r"^  (?:-\w, )?(--[\w-]+)", options, re.MULTILINE))
        printed |= set(re.findall(r"/(--no-[\w-]+)", options))
        assert len(printed) > 5
        common = set(re.findall(r"\[`(--[\w-]+)`\]\(#common-options\)", section))
        assert all(option in sections["Common options"] for option in common)
        assert common | set(re.findall(r"^\| `(?:-\w, )?(--[\w-]+)", section, re.MULTILINE)) == printed - {"--help", "--version"}


def test_a_negated_flag_does_not_have_the_description_of_its_opposite() -> None:
    assert "| `--no-spread` | The opposite of `--spread`. |" in (ROOT / "docs/reference/commands.md").read_text()


GUIDE = """\
# A guide
## `acks=all` & the *leader's* [epoch](#a-guide), v1.2
## Limits
## Limits
## `max_wait_ms <ms>` is _optional_
Underlined
----------
<a id="by-hand"></a>
```sh
# Not a heading
```
"""


def check_links(tree: Path, name: str, text: str, status: int) -> list[str]:
    """Checks a checkout that holds the guide and one more file. PAGE stands for the guide's directory, to keep this file free of broken mentions."""
    run("git", "init", "--quiet", tree)
    files = {"PAGE/guide.md": GUIDE, ".gitignore": "ignored.md\n", "ignored.md": "[unchecked](nowhere.md)\n", name: text}
    for path, contents in files.items():
        file = tree / path.replace("PAGE", "docs")
        file.parent.mkdir(exist_ok=True)
        file.write_text(contents.replace("PAGE", "docs"))
    return run(ROOT / "scripts/checks/links", tree, status=status).replace("docs/", "PAGE/").splitlines()


def test_valid_links_pass(tmp_path: Path) -> None:
    anchors = ["a-guide", "acksall--the-leaders-epoch-v12", "limits", "limits-1", "max_wait_ms-ms-is-optional", "underlined", "by-hand"]
    text = "".join(f"[link](guide.md#{anchor})\n" for anchor in anchors)
    text += "[directory](../PAGE) [line](../.gitignore#L1) [site](https://example.com/PAGE/other.md) `[code](none.md)`\n\n```\n[code](none.md)\n```\n"
    assert check_links(tmp_path, "PAGE/index.md", text, status=0) == []


@pytest.mark.parametrize(
    ("name", "text", "problem"),
    [
        ("README.md", "[a label on\n`two` lines](missing.md)", "3: missing.md does not exist"),
        ("README.md", "[![image](missing.png)](PAGE/guide.md)", "2: missing.png does not exist"),
        ("README.md", "[reference]: missing.md", "2: missing.md does not exist"),
        ("README.md", "[ignored by Git](ignored.md)", "2: ignored.md does not exist"),
        ("README.md", "[same page](#limits)", "2: README.md has no anchor #limits"),
        ("README.md", "[third of two](PAGE/guide.md#limits-2)", "2: PAGE/guide.md has no anchor #limits-2"),
        ("PAGE/index.md", "[comment in code](guide.md#not-a-heading)", "2: PAGE/guide.md has no anchor #not-a-heading"),
        ("Help.swift", 'let help = "See PAGE/guide.md#quotas."', "2: PAGE/guide.md has no anchor #quotas"),
        ("script", "# See PAGE/missing.md.", "2: PAGE/missing.md does not exist"),
    ],
)
def test_a_broken_link_or_anchor_is_reported_with_its_line(tmp_path: Path, name: str, text: str, problem: str) -> None:
    assert check_links(tmp_path, name, f"\n{text}\n", status=1) == [f"{name}:{problem}"]


def write_tree(tree: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        file = tree / name.replace("PAGE", "docs")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)


@pytest.mark.parametrize(
    ("files", "complaint"),
    [
        ({"PAGE/start/long.md": "word " * 2001}, "long.md: 2001 words"),
        ({"PAGE/reference/long.md": "word " * 30_000, "PAGE/internals/long.md": "word " * 2001}, "internals/long.md: 2001 words"),
        ({"README.md": "word " * 1001}, "README.md: 1001 words"),
    ],
)
def test_a_text_above_its_word_budget_is_named(tmp_path: Path, files: dict[str, str], complaint: str) -> None:
    write_tree(tmp_path, {"README.md": "", **files})
    [line] = run(ROOT / "scripts/checks/words", tmp_path, status=1).splitlines()
    assert complaint in line


def test_the_whole_manual_and_the_changelog_have_no_word_budget(tmp_path: Path) -> None:
    guides = {f"PAGE/start/{number}.md": "word " * 2000 for number in range(60)}
    write_tree(tmp_path, {"README.md": "", "CHANGELOG.md": "## 1.0\n" + "word " * 5000, **guides})
    assert not run(ROOT / "scripts/checks/words", tmp_path)


PROBLEM_TABLE = "Sources/Base/Environment/ProblemTable.swift"
HOT_DISK = 'package static let diskHot = Self("disk_hot", .degraded, mayStop: .affectedNode)'


@pytest.fixture
def problem_tree(tmp_path: Path) -> Path:
    """The table of problems, and what is generated from it."""
    tables = [str(table.relative_to(ROOT)) for table in ROOT.glob("Sources/**/ProblemTable.swift")]
    copied = [*tables, "docker/alerts.yaml", "docs/reference/alerts.md"]
    write_tree(tmp_path, {"PAGE/reference/problems.md": "", **{name: (ROOT / name).read_text() for name in copied}})
    run(ROOT / "scripts/generate/problem-codes", tmp_path)
    run(ROOT / "scripts/generate/problem-codes", "--check", tmp_path)
    return tmp_path


@pytest.mark.parametrize(
    ("file", "source", "complaint"),
    [
        ("ProblemTable", HOT_DISK, "disk_hot has no `Remedy:`"),
        ("ProblemTable", 'package static let diskHot = Self("disk_hot")', "cannot read the declaration of diskHot"),
        ("ProblemTable", HOT_DISK.replace("degraded", "warning"), "it must let any node stop"),
        ("ProblemTable", f"/// It is hot. Remedy: Cool it. Alert: MartletHot.\n{HOT_DISK}", "the rule MartletHot"),
        ("FindingCode", 'static let tooHot = Self("too-hot", .note)', "too-hot has no `Remedy:`"),
        ("Link", 'MirrorFinding(.note, "too-hot", text)', "too-hot needs a declaration"),
        ("Disk", 'log("hot [disk_hot]")', "disk_hot is explained 0 times"),
        ("Disk", '// [disk_hot] It is hot. Remedy: Cool it.\nlog("hot")', "no message"),
        ("Disk", '// [disk_hot] It is hot.\n// Remedy: Cool it.\nlog("hot [disk_hot]")', "is out of date"),
    ],
)
def test_a_problem_code_needs_an_explanation_a_message_and_a_row(problem_tree: Path, file: str, source: str, complaint: str) -> None:
    write_tree(problem_tree, {f"Sources/{file}.swift": source})
    assert complaint in run(ROOT / "scripts/generate/problem-codes", "--check", problem_tree, status=1)


@pytest.mark.parametrize("file", [PROBLEM_TABLE, "Sources/Features/ShareGroups/ShareGroups/ProblemTable.swift"])
def test_a_new_problem_is_one_declaration(problem_tree: Path, file: str) -> None:
    with (problem_tree / file).open("a") as table:
        table.write(f"/// It is hot. Remedy: Cool it. Alert: MartletSlowDisk.\n{HOT_DISK}\n")
    run(ROOT / "scripts/generate/problem-codes", problem_tree)
    expected = {
        "Sources/Base/Environment/ProblemTable+All.swift": ['Self("disk_hot", .degraded, mayStop: .affectedNode),'],
        "docs/reference/problems.md": ["| `disk_hot` | degraded | affected | It is hot. | Cool it. |"],
        "docs/reference/alerts.md": ["| `MartletSlowDisk` | `slow_disk`, `disk_hot` |"],
        "docker/alerts.yaml": ['{kind=~"slow_disk|disk_hot"}', 'kind!~"slow_disk|disk_hot"'],
    }
    for name, parts in expected.items():
        assert all(part in (problem_tree / name).read_text() for part in parts), name


@pytest.mark.parametrize(
    ("file", "declaration", "generated", "expected"),
    [
        ("OwnKey+Keys", 'static let fan = Self("disk.fan", .file)', "ServeFlags", "(help: .about(.fan), completion: .file()) var diskFan: String?"),
        ("BrokerConfigs+Keys", '// MARK: Fans\nstatic let fan = live("fan")', "BrokerConfigs+All", 'Section(title: "Fans", configs: [fan.definition])'),
        ("ShareMemberConfigs", 'static let fan = GroupConfigs.key("share.fan")', "GroupConfigs+All", "Entry(config: ShareMemberConfigs.fan.definition),"),
        ("ShareDeliveryConfigs", 'static let fan = BoundedKey("share.fan")', "GroupConfigs+All", "ShareDeliveryConfigs.fan.entry,"),
        ("ShareDeliveryConfigs", 'static let fan = BoundedKey("share.fan")', "BrokerConfigs+All", "ShareDeliveryConfigs.fan.high.definition]"),
        ("ShareLimits", "/// Fans. Setting: tuning.\npackage var fans = 1", "ShareLimits+All", r'"limits.shares.fans": LimitKey(place: .count(\.shares.fans)'),
        ("TopicConfigs+Keys", 'static let fan = key("fan")', "TopicConfigs+All", "fan.definition,"),
        (
            "DiskLimits",
            "/// How long it spins. Setting: tuning.\npublic var spinMax: Duration = .zero",
            "LimitKeys+All",
            r'"limits.disk.spin-max-ms": LimitKey(place: .duration(\.disk.spinMax), isTuning: true, meaning: "How long it spins.")',
        ),
    ],
)
def test_a_new_setting_is_one_declaration(tmp_path: Path, file: str, declaration: str, generated: str, expected: str) -> None:
    copied = [source for name in ("*Limits", "*+Keys", "S*Configs", "*+All", "ServeFlags") for source in ROOT.glob(f"Sources/**/{name}.swift")]
    write_tree(tmp_path, {str(source.relative_to(ROOT)): source.read_text() for source in copied})
    run(ROOT / "scripts/generate/setting-tables", "--check", tmp_path)
    with next(tmp_path.rglob(f"{file}.swift")).open("a") as source:
        source.write(declaration)
    assert "is out of date" in run(ROOT / "scripts/generate/setting-tables", "--check", tmp_path, status=1)
    run(ROOT / "scripts/generate/setting-tables", tmp_path)
    assert expected in next(tmp_path.rglob(f"{generated}.swift")).read_text()
