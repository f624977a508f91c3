"""What background work adds to the tail latency: `python -m measurements.tail`.

Runs `martlet bench latency` over 1,000 partitions, on a quiet cluster and on one that rolls every segment twice, scrubs, and erases its journal twice.
Prints one JSON line for each, and the ratio of their p99.9.
"""

import argparse
import json
import subprocess

from harness import admin
from harness.node import Node, binary
from measurements.speed import running, settle

WORK_MIN = {"martlet_segments": 2000, "martlet_scrub_passes_total": 1, "martlet_journal_erasures_total": 2}
"""What these metrics must gain in the run with background work."""


def work_done(node: Node) -> dict[str, float]:
    values = dict(line.rsplit(" ", 1) for line in admin.ask(node, "/metrics")[1].splitlines() if line)
    return {name: float(values[name]) for name in WORK_MIN if name in values}


def measure(options: argparse.Namespace, is_busy: bool) -> dict[str, float]:
    milliseconds = options.seconds * 1000
    busy: dict[str, object] = {"limits.disk.erasure-max-ms": milliseconds * 2 // 3, "limits.scrub.interval-ms": milliseconds // 10}
    busy["log.roll.ms"] = milliseconds * 2 // 5
    # The scrubber's first pass cannot be turned off.
    quiet: dict[str, object] = {"limits.disk.erasure-max-ms": milliseconds * 100, "limits.scrub.bytes-per-second": 1}
    with running(options.server, options.nodes, 0, busy if is_busy else quiet) as cluster:
        settle(cluster)
        before = work_done(cluster.nodes[0])
        command = [binary(), "bench", "latency", "--topic", "wide", "--partitions", "1000", "--bootstrap", cluster.address]
        command += ["--rate", str(options.rate), "--seconds", str(options.seconds)]
        latency: dict[str, float] = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)["latencyMs"]
        work = {name: value - before[name] for name, value in work_done(cluster.nodes[0]).items()}
    print(json.dumps({"background_work": is_busy, "nodes": options.nodes, **latency, **work}), flush=True)
    if is_busy and (lacking := [name for name in work if work[name] < WORK_MIN[name]]):
        raise SystemExit(f"too little background work happened, according to {', '.join(lacking)}: raise --seconds")
    return latency


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default=binary(), help="another build to measure, such as the last release")
    parser.add_argument("--nodes", type=int, default=1)
    parser.add_argument("--rate", type=int, default=20_000)
    parser.add_argument("--seconds", type=int, default=110)
    options = parser.parse_args()
    quiet, busy = measure(options, False), measure(options, True)
    print(json.dumps({"p999_ratio": round(busy["p999"] / quiet["p999"], 2)}))


if __name__ == "__main__":
    main()
