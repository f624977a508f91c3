"""A pytest plugin: with CI=true a skipped test fails, unless allowed-skips.txt lists its reason. Otherwise a missing tool would hide tests for good."""

import fnmatch
import os
import pathlib
from collections.abc import Generator
from typing import TypeVar

import pytest

ALLOWED = pathlib.Path(__file__).resolve().parents[1] / "allowed-skips.txt"

Report = TypeVar("Report", pytest.TestReport, pytest.CollectReport)


def is_forbidden(reason: str) -> bool:
    """Whether skipping for this reason counts as a failure here."""
    listed = [line for line in ALLOWED.read_text().splitlines() if line and not line.startswith("#")]
    return os.environ.get("CI") == "true" and not any(fnmatch.fnmatchcase(reason, pattern) for pattern in listed)


def fail_if_forbidden(report: Report) -> Report:
    if not report.skipped:
        return report
    reason = report.longrepr[2].removeprefix("Skipped: ") if isinstance(report.longrepr, tuple) else f"expected to fail: {report.wasxfail}"
    if is_forbidden(reason):
        report.outcome = "failed"
        report.longrepr = f"skipped in CI for a reason that {ALLOWED.name} does not list: {reason}"
        vars(report).pop("wasxfail", None)
    return report


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    return fail_if_forbidden((yield))


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    return fail_if_forbidden((yield))
