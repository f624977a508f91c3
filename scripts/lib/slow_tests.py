"""Takes the tests with the trait `.slow` out of a report of Swift Testing, which cannot choose tests by a trait.

    slow_tests.py REPORT      removes them from the JUnit report of a run that skipped them, and prints a `--filter` that matches only them
"""

import re
import sys
import xml.etree.ElementTree as xml

REASON = "slow: set MARTLET_SLOW_TESTS=1"
"""As in Tests/Base/TestTraits/SlowTrait.swift."""


def take_slow_tests(report: str) -> list[str]:
    """Returns their ids, without the source locations."""
    tree = xml.parse(report)
    ids = []
    for suite in tree.findall("testsuite"):
        for case in suite.findall("testcase"):
            if case.findtext("skipped") == REASON:
                suite.remove(case)
                module, *suites = case.attrib["classname"].split(".")
                ids.append(f"{module}.{'/'.join([*suites, case.attrib['name']])}")
    tree.write(report)
    return ids


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    if slow := take_slow_tests(sys.argv[1]):
        print(f"^(?:{'|'.join(map(re.escape, sorted(slow)))})/")
