"""Tests the Helm chart on a real Kubernetes, under librdkafka clients. It takes about an hour, and needs kubectl, Helm 4 and openssl.

The cluster needs three machines in three zones, and a default storage class with 50 volumes. Each scenario works in a new namespace, which it deletes.
`operations` cordons each machine briefly, and evicts only its own pods. Run it with the DNS cache times that matter to you.
The last line has the count of checks, and the longest time for which planned work delayed a record.
"""

import argparse
import sys
import tempfile
from pathlib import Path

from growth import FivePods, Growth, Voters
from installation import Development, Manual
from machines import DownPod, LostMachine, Throttling
from operations import Operations
from release import Failure, Release
from revocation import Revocation
from rotation import Rotation
from scenario import Options, Scenario, Tally
from undo import Authentication, Declarations, Pods, Replicas

SCENARIOS: dict[str, type[Scenario]] = {
    "manual": Manual,
    "development": Development,
    "operations": Operations,
    "voters": Voters,
    "five-pods": FivePods,
    "growth": Growth,
    "pods": Pods,
    "authentication": Authentication,
    "declarations": Declarations,
    "replicas": Replicas,
    "rotation": Rotation,
    "revocation": Revocation,
    "down-pod": DownPod,
    "throttling": Throttling,
    "lost-machine": LostMachine,
}


def parse_options() -> Options:
    parser = argparse.ArgumentParser(prog="scripts/suites/kubernetes", description=__doc__)
    parser.add_argument("--context", required=True, help="the kubectl context of a test cluster")
    parser.add_argument("--image", required=True, metavar="REPOSITORY:TAG", help="Martlet's image; `manual` also needs the chart's appVersion as a tag")
    parser.add_argument("--client-image", required=True, help="an image with Python 3.10 or later and `pip install confluent-kafka`")
    parser.add_argument("--rate", type=int, default=20, help="records per second of the checking load (default: 20)")
    parser.add_argument("--pause-max", type=float, default=2, metavar="SECONDS", help="the longest that planned work may delay a record (default: 2)")
    parser.add_argument("--machine", nargs=3, metavar=("NAME", "STOP", "START"), help="for `lost-machine`: a machine, and commands that power it off and on")
    parser.add_argument("--only", nargs="+", choices=SCENARIOS, help="run only these scenarios")
    parser.add_argument("--keep", action="store_true", help="keep the release and the namespace of a scenario that fails")
    options = Options(**vars(parser.parse_args()))
    if ":" not in options.image.rpartition("/")[2]:
        parser.error("--image needs a tag")
    if "lost-machine" in (options.only or SCENARIOS) and not options.machine:
        parser.error("give --machine, or leave out lost-machine with --only")
    return options


def run_scenario(kind: type[Scenario], options: Options, tally: Tally) -> None:
    release = Release(options.context, options.image)
    print(f"\n{kind.__doc__} (namespace {release.name})", flush=True)
    release.kubectl("create", "namespace", release.name)
    is_kept = options.keep
    try:
        release.kubectl("label", "namespace", release.name, "pod-security.kubernetes.io/enforce=restricted")
        with tempfile.TemporaryDirectory() as scratch:
            kind(release, options, tally, Path(scratch)).run()
        is_kept = False
    except Failure as failure:
        tally.failed += 1
        print(f"FAILED, and the scenario's remaining checks did not run: {failure}\n{release.kubectl('get', 'pods', '-o', 'wide')}", flush=True)
    finally:
        if not is_kept:
            release.helm("uninstall", "--ignore-not-found")
            release.kubectl("delete", "namespace", release.name, "--wait=false")


def main() -> int:
    options = parse_options()
    tally = Tally()
    for name in options.only or SCENARIOS:
        run_scenario(SCENARIOS[name], options, tally)
    print(f"{tally.passed} passed, {tally.failed} failed; longest pause {tally.longest_pause} s")
    return 1 if tally.failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (Failure, FileNotFoundError) as error:
        sys.exit(str(error))
