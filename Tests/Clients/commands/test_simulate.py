"""`martlet simulate` as scripts use it: one story a seed in every process, and what its end says."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess

import pytest

from harness.node import ROOT, binary
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes


def simulate(*words: str) -> tuple[int, list[str]]:
    """Its exit status, and the lines that it printed."""
    done = subprocess.run([binary(), "simulate", *words], capture_output=True, text=True, timeout=280)
    return done.returncode, done.stdout.splitlines()


def test_a_failure_ends_with_what_repeats_it():
    status, lines = simulate("--seeds", "1..30", "--mutant", "undecidedRead")
    assert status == 1 and ": safety: " in lines[-2]
    program, *words = lines[-1].split()
    assert program == "martlet"
    words.remove("--trace")
    again = subprocess.run([binary(), *words], capture_output=True, text=True, timeout=280)
    assert again.returncode == 1 and again.stdout.splitlines()[-2:] == lines[-2:]


def test_keep_going_lists_every_failure_at_the_end():
    status, lines = simulate("--seeds", "1..3", "--mutant", "undecidedRead", "--keep-going")
    assert status == 1 and lines[-7] == "3 seeds failed:"
    assert [line.split(": safety: ")[0] for line in lines[-6::2]] == ["seed 1", "seed 2", "seed 3"]
    assert lines[-1] == "martlet simulate --seeds 3 --mutant undecidedRead --trace"


def test_keep_going_without_a_failure_reports_success():
    status, lines = simulate("--seeds", "1", "--nodes", "1", "--keep-going")
    assert status == 0 and lines[-1].endswith("all is well")


@pytest.mark.parametrize("flags", [(), ("--keep-going",)])
def test_a_mutant_that_no_seed_catches_is_a_failure(flags):
    status, lines = simulate("--seeds", "1", "--minutes", "0", "--mutant", "undecidedRead", *flags)
    assert status == 4 and lines[-1] == "No seed caught the mutant undecidedRead. Try more seeds."


@pytest.mark.parametrize("flags", [(), ("--keep-going",)])
def test_a_mutant_that_is_a_patch_is_a_failure_that_names_its_script(flags: tuple[str, ...]) -> None:
    status, lines = simulate("--mutant", "logStartUnlogged", *flags)
    assert status == 4 and len(lines) == 1
    script, name = lines[0].split("run: ")[1].split()
    assert name == "logStartUnlogged"
    subprocess.run([ROOT / script, name, "--check"], check=True)


def test_a_seed_is_the_same_story_in_every_process():
    runs = [simulate("--seeds", "1..12", "--hashes") for _ in range(2)]
    assert [status for status, _ in runs] == [0, 0]
    hashes = [[line for line in lines if line.startswith("seed ")] for _, lines in runs]
    assert hashes[0] == hashes[1] and len({line.split()[2] for line in hashes[0]}) == 12


def test_the_limits_of_a_feature_put_no_address_into_the_trace() -> None:
    _, lines = simulate("--seeds", "107", "--trace")
    profile = next(line for line in lines if line.startswith("Profile("))
    assert "ShareLimits" in profile, "choose a seed that changes a feature's limits"
    assert "0x" not in profile


def test_a_missing_simulator_is_named_and_is_no_finding(tmp_path: pathlib.Path) -> None:
    command = [shutil.copy(binary(), tmp_path), "simulate", "--seeds", "1", "--nodes", "1"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=280)
    assert done.returncode == 127 and f"{tmp_path}/martlet-simulator: No such file" in done.stderr

    (tmp_path / "martlet-simulator").symlink_to(pathlib.Path(binary()).resolve().with_name("martlet-simulator"))
    assert subprocess.run(command, capture_output=True, timeout=280).returncode == 0


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_ends_a_simulation(number: signal.Signals) -> None:
    # The test may run in the background of a shell, where SIGINT is ignored.
    command = ["env", "--default-signal", binary(), "simulate", "--minutes", "10"]
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL, start_new_session=True)
    try:
        until("the simulator runs", lambda: os.readlink(f"/proc/{process.pid}/exe").endswith("martlet-simulator"))
        process.send_signal(number)
        assert process.wait(DEADLINE) == -number
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
