"""What a single-address listener costs, against a direct listener of the same three nodes: `python -m measurements.single_address [ROUNDS]`.

`one node` connects every client to node 1, as a port-forward does. `haproxy` connects them through HAProxy, whose own work then competes for the same
processors. Each round measures all three in turn, so that a busy machine affects them alike. Prints one JSON line for each figure: the medians over
the rounds, and their ratios to `direct`. Exits with status 1 if `one node` misses a target.
"""

import json
import pathlib
import statistics
import subprocess
import sys
import tempfile
from typing import Any

from harness.balancer import Balancer, add_listeners
from harness.cluster import Cluster
from harness.node import binary, free_ports
from harness.waiting import DEADLINE

RECORDS, COMMITS = 1_500_000, 3000

PRODUCE, CONSUME, COMMIT = "produce, records/s", "consume, records/s", "median offset commit latency, ms"
TARGETS = {PRODUCE: (0.7, float("inf")), CONSUME: (0.9, float("inf")), COMMIT: (0, 2)}
"""The lowest and the highest acceptable ratio."""


def bench(mode: str, address: str, topic: str, *options: object) -> dict[str, Any]:
    command = [binary(), "bench", mode, "--bootstrap", address, "--topic", topic, *map(str, options)]
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True, timeout=DEADLINE).stdout)


def measure(cluster: Cluster, address: str, topic: str) -> dict[str, float]:
    cluster.nodes[0].martlet("topics", "create", topic, "--partitions", "6")
    cluster.wait_healthy()
    produced = bench("produce", address, topic, "--records", RECORDS, "--connections", 3, "--batch-records", 1000, "--idempotent")
    # One read takes only a fraction of a second.
    reads = [bench("consume", address, topic, "--connections", 3) for _ in range(3)]
    committed = bench("commit", address, topic, "--committers", 6, "--commits", COMMITS)
    assert produced["failedRecords"] == committed["failed"] == 0 and all(read["records"] == RECORDS for read in reads), (produced, reads, committed)
    cluster.nodes[0].martlet("topics", "delete", topic)
    consumed = statistics.median(read["recordsPerSecond"] for read in reads)
    return {PRODUCE: produced["recordsPerSecond"], CONSUME: consumed, COMMIT: committed["latencyMs"]["p50"]}


def run(directory: pathlib.Path, rounds: int) -> dict[str, list[dict[str, float]]]:
    cluster = Cluster(directory, 3, {"listener.security.protocol.map": "BALANCED:PLAINTEXT,SINGLE:PLAINTEXT"})
    balancer, ports = Balancer(cluster, "BALANCED"), free_ports(3)
    add_listeners(cluster, [balancer], unbalanced={"SINGLE": ports})
    addresses = {"direct": cluster.address, "one node": f"127.0.0.1:{ports[0]}", "haproxy": balancer.address}
    figures: dict[str, list[dict[str, float]]] = {name: [] for name in addresses}
    try:
        cluster.start()
        balancer.start()
        for number in range(rounds):
            for place, (name, address) in enumerate(addresses.items()):
                figures[name].append(measure(cluster, address, f"bench-{number}-{place}"))
    finally:
        balancer.end()
        cluster.end()
    return figures


def main() -> int:
    with tempfile.TemporaryDirectory() as directory:
        figures = run(pathlib.Path(directory), int(sys.argv[1]) if len(sys.argv) > 1 else 3)
    missed = []
    for figure, (lowest, highest) in TARGETS.items():
        medians = {name: statistics.median(each[figure] for each in rounds) for name, rounds in figures.items()}
        ratios = {name: round(median / medians["direct"], 2) for name, median in medians.items() if name != "direct"}
        print(json.dumps({"measured": figure, **{name: round(median, 3) for name, median in medians.items()}, "ratios": ratios}))
        if not lowest <= ratios["one node"] <= highest:
            missed.append(figure)
    if missed:
        print(f"missed the target: {'; '.join(missed)}", file=sys.stderr)
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
