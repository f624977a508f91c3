"""Takes and prints measurements."""

import json
import pathlib

from harness.node import Node


def cpu(node: Node) -> float:
    """Seconds of processor time that the node's threads have used."""
    return sum(int(x.read_text().split()[0]) for x in pathlib.Path(f"/proc/{node.pid}/task").glob("*/schedstat")) / 1e9


def report(what: str, **figures: float) -> None:
    print(json.dumps({"measured": what, **{k: round(v, 4) for k, v in figures.items()}}), flush=True)


def gaps(members, since: float, event: str = "ack") -> list[float]:
    """The longest time without an acknowledged commit of each member, from `since` on."""
    found = []
    for member in members:
        times = [e["t"] for e in member.all(event)]
        first = max([t for t in times if t < since], default=since)
        later = [first] + [t for t in times if t >= since]
        found.append(max(b - a for a, b in zip(later, later[1:])))
    return found
