"""The verdicts of scripts/measure/request-costs, on counts in callgrind's format."""

import pathlib
import subprocess
import sys

import pytest

pytestmark = pytest.mark.computes(seconds=1)

JUDGE = pathlib.Path(__file__).parents[3] / "scripts/lib/request_costs.py"


def judge(folder: pathlib.Path, requests: dict[str, tuple[int, int]], *options: str) -> str:
    """Takes each request's instructions and allocations, and returns the last line."""
    (folder / "requests").write_text("\n".join(requests))
    for number, (instructions, allocations) in enumerate(requests.values(), 1):
        (folder / f"counts.{2 * number}").write_text(f"cfn=malloc\ncalls={allocations} 0\ncfn=free\ncalls=500 0\ntotals: {instructions}\n")
    result = subprocess.run([sys.executable, JUDGE, folder, folder / "figures", *options], stdout=subprocess.PIPE, text=True, check=False)
    last = result.stdout.splitlines()[-1]
    assert (result.returncode == 0) == last.endswith(" 0 failed")
    return last


@pytest.mark.parametrize("dearer", [(1100, 100), (1000, 110)])
def test_a_tenth_more_fails_until_it_is_recorded(tmp_path: pathlib.Path, dearer: tuple[int, int]) -> None:
    judge(tmp_path, {"Produce common": (1000, 100)}, "--record")
    assert judge(tmp_path, {"Produce common": (1099, 109)}) == "1 passed, 0 failed"
    assert judge(tmp_path, {"Produce common": dearer}) == "0 passed, 1 failed"
    judge(tmp_path, {"Produce common": dearer}, "--record")
    assert judge(tmp_path, {"Produce common": dearer}) == "1 passed, 0 failed"


def test_each_request_needs_a_figure_and_each_figure_a_request(tmp_path: pathlib.Path) -> None:
    judge(tmp_path, {"Produce common": (1000, 100)}, "--record")
    assert judge(tmp_path, {"Fetch common": (1000, 100)}) == "0 passed, 2 failed"


def test_a_cost_that_grows_faster_than_its_request_fails(tmp_path: pathlib.Path) -> None:
    requests = {"Produce common": (1000, 100), "Metadata 1000": (100, 1), "Metadata 10000": (1401, 1)}
    assert judge(tmp_path, requests, "--record") == "1 passed, 1 failed"
