"""Reads the JUnit reports that pytest and Swift Testing write.

    junit.py count REPORT          prints "N passed, N failed, N skipped"; a report that is missing or cut short counts as one failure
    junit.py slowest REPORT...     prints the ten slowest tests
"""

import sys
import xml.etree.ElementTree as xml


def cases(report: str) -> list[xml.Element]:
    return list(xml.parse(report).iter("testcase"))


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


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["count", report]:
            print(count(report))
        case ["slowest", *reports]:
            print(slowest(reports))
        case _:
            sys.exit(__doc__)
