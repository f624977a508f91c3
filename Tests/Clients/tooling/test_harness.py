"""The test machinery can fail: it forgives no stall of a node, no unlisted skip, no unlisted flake and no step that breaks off."""

import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from importlib.metadata import packages_distributions
from pathlib import Path

import pytest
from confluent_kafka import KafkaException

import behaviour
from harness.admin import read
from harness.cluster import Cluster
from harness.flow import UNACKNOWLEDGED_MAX, Flow
from harness.node import ROOT, Node
from harness.pace import Pace
from harness.released import LAST
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=50)

STALL = 2.0


def stall(pid: int) -> tuple[float, float]:
    began = time.time()
    os.kill(pid, signal.SIGSTOP)
    time.sleep(STALL)
    os.kill(pid, signal.SIGCONT)
    return began, time.time()


@pytest.mark.measures
def test_a_stall_of_the_node_is_late_and_a_stall_of_the_machine_is_not(new_node: Callable[[], Node]) -> None:
    node = new_node()
    with Pace() as pace:
        assert pace.late([stall(node.pid)], STALL / 2, steps=1)
        assert not pace.late([stall(pace.server.pid)], STALL / 2, steps=1)


@pytest.mark.parametrize("own", [None, 3, pytest.param(None, marks=pytest.mark.cores(4))], ids=["variable", "setting", "mark"])
def test_a_variable_sets_the_cores_unless_the_test_does(
    new_node: Callable[..., Node], monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest, own: int | None
) -> None:
    monkeypatch.setenv("CLIENT_TEST_CORES", "5")
    node = new_node({"cores": own} if own else None)
    # Each core has one thread for validation.
    threads = [(task / "comm").read_text() for task in Path(f"/proc/{node.pid}/task").iterdir()]
    assert sum("validate" in name for name in threads) == {"variable": 5, "setting": 3, "mark": 4}[request.node.callspec.id]


def test_a_new_cluster_is_complete_when_its_start_returns(new_cluster: Callable[..., Cluster]) -> None:
    # An incomplete cluster becomes complete within about 0.1 s, so a single attempt could miss it.
    for _ in range(3):
        cluster = new_cluster(config={"limits.groups.shards": 4})
        elected = {group["name"] for node in cluster.nodes for group in read(node, "/debug/raft?all")["groups"] if group["term"] > 0}
        assert len(elected) == 9, "the metadata and four shards of each coordinator have had an election"
        cluster.end()


def test_a_block_of_ports_is_free_after_a_long_run() -> None:
    # In a process of its own, whose end releases the ports.
    program = "from harness.ports import free_block, free_port; taken = {free_port() for _ in range(7000)}; print(free_block(30), *taken)"
    first, *taken = map(int, subprocess.check_output([sys.executable, "-c", program], cwd=ROOT / "Tests/Clients", timeout=DEADLINE).split())
    assert len(taken) == 7000 and set(taken).isdisjoint(range(first, first + 30))


def test_a_flow_that_ends_early_fails_its_test(martlet: Node) -> None:
    flow = Flow(martlet.address, "x" * 1000, 1)
    flow.thread.join(DEADLINE)
    with pytest.raises(KafkaException, match="INVALID_ARG"):
        flow.stop()


def test_a_flow_pauses_while_nothing_is_acknowledged(new_node: Callable[..., Node]) -> None:
    node = new_node({"num.partitions": 100}, start=False)
    flow = Flow(node.address, "flow", 100)
    until("the flow reaches its limit", lambda: len(flow.producer) >= UNACKNOWLEDGED_MAX)
    time.sleep(0.2)
    assert len(flow.producer) < UNACKNOWLEDGED_MAX + 200
    node.start()
    flow.stop()


def run_pytest(folder: Path, source: str, *arguments: str, ci: str = "") -> tuple[int, str]:
    (folder / "test_sample.py").write_text(f"import pytest\n{source}\n")
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-v", "-p", "harness.kinds", "-p", "harness.skips", *arguments],
        cwd=folder,
        env={**os.environ, "CI": ci, "PYTHONPATH": str(Path(__file__).parents[1]), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_ADDOPTS": ""},
        capture_output=True,
        text=True,
    )
    return done.returncode, done.stdout + done.stderr


SKIPS = {
    "in the test": "def test_it(): pytest.skip({reason!r})",
    "by a mark": "@pytest.mark.skipif(True, reason={reason!r})\ndef test_it(): pass",
    "in a fixture": "@pytest.fixture\ndef tool(): pytest.skip({reason!r})\ndef test_it(tool): pass",
    "the whole file": "pytest.skip({reason!r}, allow_module_level=True)",
}


@pytest.mark.parametrize("way", SKIPS)
def test_a_skip_fails_in_ci_unless_its_reason_is_listed(tmp_path: Path, way: str) -> None:
    def run(reason: str, ci: str) -> tuple[int, str]:
        return run_pytest(tmp_path, "pytestmark = pytest.mark.sleeps\n" + SKIPS[way].format(reason=reason), ci=ci)

    status, output = run("a tool is missing", ci="true")
    assert status in (1, 2) and "does not list: a tool is missing" in output
    assert " 1 skipped in " in run("a tool is missing", ci="")[1]
    assert " 1 skipped in " in run("KARAPACE_PROGRAM does not name a karapace program", ci="true")[1]


def test_every_test_is_of_exactly_one_kind(tmp_path: Path) -> None:
    status, output = run_pytest(tmp_path, "def test_it(): pass", "--kind=sleeps")
    assert status == 4 and "test_it needs one of the marks" in output

    source = "pytestmark = pytest.mark.sleeps\ndef test_waits(): pass\n@pytest.mark.measures\ndef test_is_timed(): pass"
    for kind, runs, left in (("sleeps", "test_waits", "test_is_timed"), ("measures", "test_is_timed", "test_waits")):
        status, output = run_pytest(tmp_path, source, f"--kind={kind}")
        assert status == 0 and runs in output and left not in output


def test_every_test_is_in_exactly_one_part(tmp_path: Path) -> None:
    source = """pytestmark = pytest.mark.sleeps
def test_listed(): pass
def test_listed_not(): pass
@pytest.mark.parametrize("client", ["java", "java-2.6"])
def test_case(client): pass"""

    def passed(part: str) -> list[str]:
        status, output = run_pytest(tmp_path, source, "-p", "harness.parts", f"--part={part}")
        assert status == 0, output
        return re.findall(r"::(\S+) PASSED", output)

    (tmp_path / "quick.txt").write_text("# A comment\ntest_sample.py::test_listed\ntest_sample.py::test_case[java]\n")
    assert passed("quick") == ["test_listed", "test_case[java]"]
    assert passed("rest") == ["test_listed_not", "test_case[java-2.6]"]
    (tmp_path / "quick.txt").write_text("test_sample.py::test_renamed\n")
    assert run_pytest(tmp_path, source, "-p", "harness.parts", "--part=quick")[0] == 4


@pytest.mark.computes
def test_the_quick_part_imports_no_library_that_only_the_other_tests_install() -> None:
    """CI installs them all, so the quick tests themselves would not show it."""
    folder = ROOT / "Tests/Clients"
    extras = {name.lower() for name in re.findall(r"^([\w-]+)==", (folder / "requirements-all.txt").read_text(), re.MULTILINE)}
    modules = [module for module, names in packages_distributions().items() if any(name.lower().replace("_", "-") in extras for name in names)]
    assert "playwright" in modules
    script = f"import pytest, sys; sys.modules.update(dict.fromkeys({modules})); sys.exit(pytest.main(['--part=quick', '--collect-only']))"
    done = subprocess.run([sys.executable, "-c", script], cwd=folder, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


LEAVES_A_CONSUMER = """
import gc
from confluent_kafka import Consumer
from harness.leftovers import is_librdkafka_running
from harness.waiting import until

@pytest.fixture
def cluster():
    yield
    until("the consumer is destroyed", lambda: not is_librdkafka_running(), timeout=5)

@pytest.mark.sleeps
def test_it(cluster):
    gc.disable()
    cycle = [Consumer({"group.id": "left"})]
    cycle.append(cycle)
"""


def test_a_leftover_consumer_is_destroyed_before_its_cluster_stops(tmp_path: Path, pytestconfig: pytest.Config) -> None:
    status, output = run_pytest(tmp_path, LEAVES_A_CONSUMER)
    assert status == 1 and "1 passed, 1 error" in output
    status, output = run_pytest(tmp_path, LEAVES_A_CONSUMER, "-p", "harness.leftovers")
    assert status == 0, output
    assert pytestconfig.pluginmanager.has_plugin("harness.leftovers")


def test_only_a_scenario_listed_as_racy_is_replayed_again() -> None:
    family = "groups_classic"
    racy = behaviour.listed(behaviour.RACY, family)
    known = behaviour.listed(behaviour.DIFFERENCES, family)
    repeated = []

    def differs_once(only: str | None) -> behaviour.Replayed:
        if only is None:
            return dict.fromkeys([*racy, *known, "an ordinary one"], False), {}
        repeated.append(only)
        return {only: True}, {}

    verdict = behaviour.judge(family, differs_once)
    assert racy and repeated == sorted(racy)
    assert [failure.strip() for failure in verdict.failures] == [f"{family} | an ordinary one"]


@pytest.mark.parametrize(
    "command, status, count",
    [
        ("echo 2 passed, 0 failed, 1 skipped", 0, "5 passed, 0 failed, 1 skipped"),
        ("echo 2 passed, 4 failed; exit 1", 1, "5 passed, 4 failed"),
        ("echo 2 passed, 0 failed; exit 1", 1, "5 passed, 1 failed"),
        ("echo no count", 1, "3 passed, 1 failed"),
        ("python3 $ROOT/scripts/lib/junit.py count no-such-report", 1, "3 passed, 1 failed"),
    ],
)
def test_a_run_adds_up_its_steps_and_lists_their_times(tmp_path: Path, command: str, status: int, count: str) -> None:
    script = """source "$0/scripts/lib/common.sh"; source "$0/scripts/lib/steps.sh"; RESULTS=$1; start_run
        echo '<testsuite><testcase classname="c" name="quick" time="1"/><testcase classname="c" name="slow" time="70"/></testsuite>' >"$1/a.xml"
        step first echo 3 passed, 0 failed; step second bash -c "$2"; finish_run"""
    done = subprocess.run(["bash", "-c", script, ROOT, tmp_path / "results", command], capture_output=True, text=True)
    assert (done.returncode, done.stdout.splitlines()[-1]) == (status, count)
    assert "70 s  c slow\n      1 s  c quick" in done.stdout and " s  first\n" in done.stdout and " s  second" in done.stdout


def test_a_second_run_leaves_the_results_of_the_first_alone(tmp_path: Path) -> None:
    start = """source "$0/scripts/lib/common.sh"; source "$0/scripts/lib/steps.sh"; RESULTS=$1; start_run"""
    script = f"""{start}; step first echo 0 passed, 3 failed; bash -c "$2" "$0" "$1" || true; step second echo 6 passed, 0 failed; finish_run"""
    done = subprocess.run(["bash", "-c", script, ROOT, tmp_path / "results", start], capture_output=True, text=True)
    assert "another test run" in done.stderr and done.stdout.splitlines()[-1] == "6 passed, 3 failed"
    assert subprocess.run(["bash", "-c", start, ROOT, tmp_path / "results"]).returncode == 0


def end_of_run(folder: Path, steps: str) -> list[str]:
    """The lines that a failing run of these steps prints after its times."""
    script = f"""source "$0/scripts/lib/common.sh"; source "$0/scripts/lib/steps.sh"; RESULTS=$1; start_run; {steps}; finish_run"""
    done = subprocess.run(["bash", "-c", script, ROOT, folder / "results"], cwd=folder, capture_output=True, text=True)
    assert done.returncode == 1 and not done.stderr
    return done.stdout.partition(" s  in all\n")[2].splitlines()


def test_a_run_ends_with_the_name_and_reason_of_each_failure(tmp_path: Path) -> None:
    source = """pytestmark = pytest.mark.sleeps
def test_passes(): pass
def test_fails(): raise ValueError("the first reason")
@pytest.fixture
def tool(): raise OSError("the second reason")
def test_has_no_tool(tool): pass"""
    run_pytest(tmp_path, source, "--junit-xml=python.xml")
    swift = '<testcase classname="RaftTests.Votes" name="once()"><failure message="Expectation failed: 1 == 2"/></testcase>'
    (tmp_path / "swift.untimed.xml").write_text(f"<testsuites><testsuite>{swift}</testsuite></testsuites>")
    steps = """step good echo 1 passed, 0 failed; step python junit count python.xml; step swift junit count swift.untimed.xml
        step 'static checks' printf 'fine\\nFAILED: ruff\\na.py:1\\nFAILED: links\\n1 passed, 2 failed\\n'
        step "Kafka's replay" bash -c 'seq 1000; echo crashed; exit 1'"""
    lines = [line.strip() for line in end_of_run(tmp_path, steps)]
    assert lines == [
        *("", "The failures:"),
        *("FAILED test_sample test_fails", "at test_sample.py:4", "ValueError: the first reason"),
        *("FAILED test_sample test_has_no_tool", "at test_sample.py:6", 'failed on setup with "OSError: the second reason"'),
        *("FAILED RaftTests.Votes once()", "Expectation failed: 1 == 2"),
        *("FAILED step static checks", "FAILED: ruff", "a.py:1", "FAILED step static checks", "FAILED: links", "1 passed, 2 failed"),
        *("FAILED step Kafka's replay", *map(str, range(987, 1001)), "crashed"),
        *("", "3 passed, 6 failed"),
    ]


def test_a_missing_release_is_skipped_by_name_unless_it_must_be_there(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    source = """from harness import released
released.BUILT = released.PREBUILT / "nothing"
@pytest.mark.sleeps
def test_upgrade(tmp_path): released.unpack_last_program(tmp_path)"""
    commit = (LAST.folder / "commit").read_text()[:8]
    reason = f"the program of release {LAST.name} is missing: `scripts/prepare/released` builds it from commit {commit}"
    monkeypatch.setenv("MARTLET_SHARED", str(tmp_path))
    monkeypatch.setenv("NEEDS_RELEASES", "")
    assert run_pytest(tmp_path, source, "--junit-xml=python.xml", ci="true")[0] == 0
    lines = end_of_run(tmp_path, 'cp python.xml "$RESULTS"; step fails false')
    assert lines[1] == "The skipped tests:" and reason in lines[2] and lines[3].strip() == "test_sample test_upgrade"

    monkeypatch.setenv("NEEDS_RELEASES", "1")
    status, output = run_pytest(tmp_path, source)
    assert status == 1 and reason in output
    monkeypatch.setenv("NEEDS_RELEASES", "")
    (tmp_path / "released").mkdir()
    status, output = run_pytest(tmp_path, source)
    assert status == 1 and reason in output


def test_a_long_reason_keeps_its_later_lines(tmp_path: Path) -> None:
    source = 'pytestmark = pytest.mark.sleeps\ndef test_fails(): raise ValueError("\\n".join(["summary", "a" * 600, "the cause"]))'
    run_pytest(tmp_path, source, "--junit-xml=python.xml")
    lines = [line.strip() for line in end_of_run(tmp_path, "step python junit count python.xml")]
    assert lines[3:7] == ["at test_sample.py:3", "ValueError: summary", "a" * 294, "the cause"]


@pytest.mark.parametrize("count", [1, 30, 500])
def test_the_list_of_failures_fits_into_the_lines_that_ci_keeps(tmp_path: Path, count: int) -> None:
    message = "&#10;".join(["x" * 1000] * 30)
    cases = "".join(f'<testcase classname="c" name="t{number}"><failure message="{message}"/></testcase>' for number in range(count))
    (tmp_path / "many.xml").write_text(f"<testsuite>{cases}</testsuite>")
    lines = end_of_run(tmp_path, "step many junit count many.xml")
    assert len(lines) <= 104 and max(map(len, lines)) <= 300 and lines[-1] == f"0 passed, {count} failed"
    assert sum(line.startswith("  FAILED c t") for line in lines) == min(count, 99)
    assert ("  and 401 more" in lines) == (count == 500)
