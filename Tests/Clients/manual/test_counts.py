"""The counts, versions and repeated figures of the manual agree with their sources."""

import re

import pytest

from behaviour import DIFFERENCES, FAMILIES, listed
from harness.node import ROOT
from replay.scenario import read_scenarios

pytestmark = pytest.mark.computes


def page(name: str) -> str:
    return (ROOT / name).read_text(encoding="utf-8")


def stated_scenarios() -> tuple[int, int]:
    """How many scenarios match Kafka, and how many there are, according to the manual."""
    [(matching, total)] = re.findall(r"In ([\d,]+) of ([\d,]+) scenarios", page("docs/kafka/differences.md"))
    return int(matching.replace(",", "")), int(total.replace(",", ""))


def test_the_number_of_differences_is_that_of_the_list() -> None:
    matching, total = stated_scenarios()
    assert total - matching == sum(len(listed(DIFFERENCES, family)) for family in FAMILIES)


def test_the_number_of_scenarios_is_that_of_the_recordings() -> None:
    assert stated_scenarios()[1] == sum(len(read_scenarios(family)) for family in FAMILIES)


@pytest.mark.parametrize(
    ("requirements", "packages"),
    [
        ("requirements.txt", ["confluent-kafka", "kafka-python", "aiokafka"]),
        ("requirements-all.txt", ["testcontainers"]),
        ("streams/requirements.txt", ["faust-streaming", "quixstreams"]),
    ],
)
def test_the_tested_python_packages_have_their_pinned_versions(requirements: str, packages: list[str]) -> None:
    pinned = dict(re.findall(r"^([\w-]+)(?:\[.*\])?==(\S+)", page(f"Tests/Clients/{requirements}"), re.MULTILINE))
    for package in packages:
        assert f"| {package} | {pinned[package]} |" in page("docs/reference/tested-clients.md")


def test_the_tested_java_clients_are_those_that_the_tests_install() -> None:
    versions = re.findall(r"^# Client ([\d.]+)\.$", page("Tests/Clients/java/requirements.txt"), re.MULTILINE)
    assert f"Java client | {', '.join(versions)} |" in page("docs/reference/tested-clients.md")


def test_the_cpu_example_uses_the_measured_cost() -> None:
    [(rate, cost, cores)] = re.findall(r"([\d,]+) single records/s at ([\d.]+) µs each need ([\d.]+) cores", page("docs/operate/sizing.md"))
    assert f"| Single records, 32 clients | {cost} µs |" in page("docs/operate/performance.md")
    assert float(cores) == pytest.approx(int(rate.replace(",", "")) * float(cost) / 1e6, abs=0.01)


def test_the_headline_figures_are_on_the_performance_page() -> None:
    section = page("README.md").partition("## Headline figures")[2].partition("\n## ")[0]
    rows = re.findall(r"\| (\d[^|]*) \| (\d[^|]*) \|$", section, re.MULTILINE)
    assert rows
    tables = [block.splitlines() for block in page("docs/operate/performance.md").split("\n\n") if block.startswith("|")]
    for row in rows:
        for martlet, kafka in zip(*(cell.split("; ") for cell in row), strict=True):
            (ours, _, unit), (theirs, _, their_unit) = martlet.partition(" "), kafka.partition(" ")
            assert unit == their_unit
            pattern = rf"\| {re.escape(ours)} [^|]*\| {re.escape(theirs)} "
            [(header, line)] = [(table[0], line) for table in tables for line in table if re.search(pattern, line)]
            assert f", {unit} |" in header or (f"| {martlet} " in line and f"| {kafka} " in line)


def test_the_recommended_timeouts_are_the_tested_ones() -> None:
    settings = re.findall(r"\| (`[\w.]+=\d+`) \|", page("docs/operate/checklist.md"))
    assert settings and all(setting in page("docs/reference/tested-clients.md") for setting in settings)


@pytest.mark.parametrize("command", ["scripts/quickstart", "scripts/test"])
def test_the_times_in_the_readme_are_the_measured_ones(command: str) -> None:
    [minutes] = re.findall(rf"{command}[ `].*about (\d+) minutes", page("README.md"))
    assert f"| `{command}` | {minutes} minutes |" in page("docs/internals/development.md")


def test_the_readme_and_the_index_of_the_reference_list_every_page() -> None:
    listed_pages = set(re.findall(r"\]\((docs/[\w/-]+\.md)", page("README.md").partition("## Documentation")[2]))
    listed_pages |= {f"docs/reference/{name}" for name in re.findall(r"\]\(([\w-]+\.md)", page("docs/reference/README.md"))}
    assert listed_pages == {str(path.relative_to(ROOT)) for path in (ROOT / "docs").rglob("*.md")}
