"""Replays one family of recordings against a disposable server. Some scenarios replace all ACLs of its cluster.

Prints a line of JSON for each scenario, with its first difference or null. Exits with status 1 if any scenario differs.
"""

import argparse
import json
import sys

from replay.scenario import RECORDINGS, ScenarioRun, read_scenarios
from replay.server import Server


def main() -> int:
    families = sorted(path.name.partition(".")[0] for path in RECORDINGS.iterdir())
    parser = argparse.ArgumentParser("python -m replay", description=__doc__)
    parser.add_argument("address", metavar="HOST:PORT", help="a listener without authentication")
    parser.add_argument("family", choices=families)
    parser.add_argument("--sasl", metavar="HOST:PORT", help="a SASL listener, for the families acls, quotas and sasl")
    parser.add_argument("--reauth", metavar="HOST:PORT", help="another one, with connections.max.reauth.ms=4000")
    parser.add_argument("--scenario", help="replay only the scenario of this name")
    options = parser.parse_args()
    scenarios = [each for each in read_scenarios(options.family) if options.scenario in (None, each["scenario"])]
    if not scenarios:
        parser.error(f"{options.family} has no scenario {options.scenario!r}")
    server = Server(options.address, {"sasl": options.sasl, "reauth": options.reauth})
    status = 0
    for scenario in scenarios:
        difference = ScenarioRun(server, scenario).first_difference()
        print(json.dumps({"scenario": scenario["scenario"], "difference": str(difference) if difference else None}), flush=True)
        if difference:
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
