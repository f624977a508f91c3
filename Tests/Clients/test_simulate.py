"""`martlet simulate` as scripts use it: one story a seed in every process, and what its end says."""

import subprocess

import pytest

from harness.node import binary

pytestmark = pytest.mark.computes


def simulate(*words: str) -> tuple[int, list[str]]:
    """Its exit status, and the lines that it printed."""
    done = subprocess.run([binary(), "simulate", *words], capture_output=True, text=True, timeout=280)
    return done.returncode, done.stdout.splitlines()


def test_a_failure_ends_with_what_repeats_it():
    status, lines = simulate("--seeds", "1..30", "--mutant", "logStartUnlogged")
    assert status == 1 and ": safety: " in lines[-2]
    program, *words = lines[-1].split()
    assert program == "martlet"
    words.remove("--trace")
    again = subprocess.run([binary(), *words], capture_output=True, text=True, timeout=280)
    assert again.returncode == 1 and again.stdout.splitlines()[-2:] == lines[-2:]


def test_a_seed_is_the_same_story_in_every_process():
    runs = [simulate("--seeds", "1..12", "--hashes") for _ in range(2)]
    assert [status for status, _ in runs] == [0, 0]
    hashes = [[line for line in lines if line.startswith("seed ")] for _, lines in runs]
    assert hashes[0] == hashes[1] and len({line.split()[2] for line in hashes[0]}) == 12
