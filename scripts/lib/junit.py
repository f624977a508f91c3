"""Reads the JUnit reports that pytest and Swift Testing write.

    junit.py count REPORT          prints "report: REPORT" and "N passed, N failed, N skipped"; a report that is missing or cut short counts as one failure
    junit.py slowest REPORT...     prints the ten slowest tests
    junit.py skips DIRECTORY       prints each reason for a skip, and the tests that were skipped for it
    junit.py failures DIRECTORY    prints the name and the reason of each failed test and step of the run whose results are there (steps.sh)
"""

import dataclasses
import pathlib
import re
import sys
import xml.etree.ElementTree as xml

FAILURE_LINES = 100
"""CI keeps the last 150 lines of the output. The times and the counts take about 30 of them."""
REASON_LINES, LINE_LENGTH = 16, 300
SHORTENED = "full report in element text]"
"""pytest ends a message with this when it has cut it. The whole message is then in the traceback, in the lines that start with E."""


@dataclasses.dataclass(frozen=True)
class Failure:
    name: str
    reason: list[str]
    is_end_of_log: bool = False

    def lines(self, room: int) -> list[str]:
        """The name, and at most so many lines of the reason."""
        kept = self.reason[max(0, len(self.reason) - room) :] if self.is_end_of_log else self.reason[:room]
        return [f"  FAILED {self.name}", *(f"      {line}" for line in kept)]


def cases(report: str) -> list[xml.Element]:
    return list(xml.parse(report).iter("testcase"))


def readable_cases(report: pathlib.Path) -> list[xml.Element]:
    try:
        return cases(str(report))
    except (xml.ParseError, OSError):
        return []  # The step has then failed, and is reported with its log.


def count(report: str) -> str:
    try:
        outcomes = [{child.tag for child in case} for case in cases(report)]
    except (xml.ParseError, OSError) as error:
        return f"the report {report} cannot be read: {error}\n0 passed, 1 failed, 0 skipped"
    failed = sum(bool(tags & {"failure", "error"}) for tags in outcomes)
    skipped = sum("skipped" in tags and not tags & {"failure", "error"} for tags in outcomes)
    return f"{len(outcomes) - failed - skipped} passed, {failed} failed, {skipped} skipped"


def slowest(reports: list[str]) -> str:
    times = [(float(case.get("time", 0)), f"{case.get('classname')} {case.get('name')}") for report in reports for case in cases(report)]
    return "\n".join(f"{seconds:7.0f} s  {name}" for seconds, name in sorted(times, reverse=True)[:10])


def skips(results: pathlib.Path) -> str:
    """Two lines for each reason. A test appears once, however many of its cases were skipped."""
    tests: dict[str, set[str]] = {}
    for case in (case for report in results.glob("*.xml") for case in readable_cases(report)):
        if (skip := case.find("skipped")) is not None:
            name = f"{case.get('classname')} {case.get('name')}".partition("[")[0]
            tests.setdefault(skip.get("message") or skip.text or "no reason is given", set()).add(name)
    return "\n".join(f"  {why}\n      {', '.join(sorted(names))}" for why, names in sorted(tests.items()))


def reason(problem: xml.Element) -> list[str]:
    """The message, after the places in pytest's traceback. Swift Testing writes only a message."""
    places = re.findall(r"^(\S+\.py:\d+):", problem.text or "", re.MULTILINE)
    message = (problem.get("message") or problem.text or "").splitlines()
    if message and message[-1].endswith(SHORTENED):
        message = re.findall(r"^E +(.*)", problem.text or "", re.MULTILINE) or message
    return [*([f"at {' > '.join(places[:8])}"] if places else []), *message]


def failed_tests(report: pathlib.Path) -> list[Failure]:
    problems = [(case, [child for child in case if child.tag in ("failure", "error")]) for case in readable_cases(report)]
    return [Failure(f"{case.get('classname')} {case.get('name')}", [line for each in own for line in reason(each)]) for case, own in problems if own]


def failed_step(results: pathlib.Path, name: str) -> list[Failure]:
    """The failed tests in the step's report. Without any, the parts of its log that start with FAILED or a Swift crash, or else the log's end."""
    log = results / f"{re.sub('[^A-Za-z0-9]+', '-', name)}.log"
    text = re.sub(r"\x1b\[[0-9;]*m", "", log.read_text(errors="replace")) if log.exists() else ""
    if tests := [test for report in re.findall(r"^report: (.*)", text, re.MULTILINE) for test in failed_tests(pathlib.Path(report))]:
        return tests
    lines = [line for line in text.splitlines() if line.strip()]
    marked = [number for number, line in enumerate(lines) if line.startswith("FAILED") or "Fatal error" in line]
    parts = [Failure(f"step {name}", lines[first:end]) for first, end in zip(marked, [*marked[1:], len(lines)])]
    return parts or [Failure(f"step {name}", lines, is_end_of_log=True)]


def failures(results: pathlib.Path) -> str:
    """At most FAILURE_LINES lines: the more failures, the shorter their reasons."""
    steps = [line.split("\t") for line in (results / "steps").read_text().splitlines()]
    found = [failure for _, _, failed, _, name in steps if int(failed) for failure in failed_step(results, name)]
    shown = found[: FAILURE_LINES - 1]
    room = min(REASON_LINES, (FAILURE_LINES - 1) // max(1, len(shown)) - 1)
    lines = [line for failure in shown for line in failure.lines(room)]
    if len(found) > len(shown):
        lines.append(f"  and {len(found) - len(shown)} more")
    return "\n".join(line[:LINE_LENGTH] for line in lines)


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["count", report]:
            print(f"report: {report}\n{count(report)}")
        case ["slowest", *reports]:
            print(slowest(reports))
        case ["skips", results]:
            print(skips(pathlib.Path(results)))
        case ["failures", results]:
            print(failures(pathlib.Path(results)))
        case _:
            sys.exit(__doc__)
