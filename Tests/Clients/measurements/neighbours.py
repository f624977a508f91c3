"""What one misbehaving client costs the others: see scripts/measure/neighbours.

The goals, for each kind of offender: the p99 latency of a producer and of a group member's commits at most triples and stays under 100 ms, /live responds,
the node's memory stays within its budget, and the log names the offender once for each kind of warning. Its group may have ten lines about rebalances.
"""

import argparse
import contextlib
import dataclasses
import math
import multiprocessing
import os
import pathlib
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from multiprocessing.sharedctypes import Synchronized

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

from harness import admin, offenders
from harness.logins import PLAIN, Login
from harness.node import Node
from harness.waiting import DEADLINE, until

RATIO_MAX, P99_MAX_MS = 3, 100
GROUP_LINES_MAX = 10
INTERVAL = 0.01
"""Seconds between two requests of a neighbour."""
TOPIC = GROUP = "calm"


class Neighbours:
    """A producer and a group member, both librdkafka."""

    def __init__(self, node: Node):
        settings = {"bootstrap.servers": f"{node.host}:{node.login_port}", **Login(PLAIN, "neighbour", offenders.PASSWORD).librdkafka}
        self.producer = Producer({**settings, "enable.idempotence": True, "linger.ms": 0, "compression.type": "lz4"})
        self.consumer = Consumer({**settings, "group.id": GROUP, "enable.auto.commit": False, "socket.nagle.disable": True})
        self.value = os.urandom(16_000).hex().encode()
        self.offset = 0
        self.consumer.subscribe([TOPIC])
        until("the group member has its partition", lambda: (self.consumer.poll(0.05), self.consumer.assignment())[1])
        self.produce()

    def produce(self) -> None:
        errors = []
        self.producer.produce(TOPIC, self.value, on_delivery=lambda error, _: errors.append(error))
        self.producer.flush(DEADLINE)
        if errors != [None]:
            raise KafkaException(f"a record was not acknowledged: {errors}")

    def commit(self) -> None:
        for message in self.consumer.consume(100, 0):
            if message.error():
                raise KafkaException(message.error())
            self.offset = message.offset() + 1
        self.consumer.commit(offsets=[TopicPartition(TOPIC, 0, self.offset)], asynchronous=False)

    def measure(self, seconds: float) -> dict[str, float]:
        """Each one's p99 in milliseconds."""
        with ThreadPoolExecutor() as threads:
            running = {"produce": threads.submit(p99, self.produce, seconds), "commit": threads.submit(p99, self.commit, seconds)}
            return {name: result.result() for name, result in running.items()}

    def close(self) -> None:
        self.consumer.close()
        self.producer.close()


def p99(action: Callable[[], None], seconds: float) -> float:
    """A stall also counts for the requests that would have been sent during it. Otherwise a frozen node would show as a single slow request."""
    latencies, end = [], time.monotonic() + seconds
    while (began := time.monotonic()) < end:
        action()
        took = time.monotonic() - began
        latencies += [took - missed * INTERVAL for missed in range(max(1, int(took / INTERVAL)))]
        time.sleep(max(0, INTERVAL - took))
    return 1000 * sorted(latencies)[math.ceil(0.99 * len(latencies)) - 1]


def peak_mib(node: Node) -> int:
    """The peak of resident memory, without the pages of the program's file."""
    status = dict(line.split(":", 1) for line in pathlib.Path(f"/proc/{node.pid}/status").read_text().splitlines())
    return (int(status["VmHWM"].split()[0]) - int(status["RssFile"].split()[0])) >> 10


def offend(kind: str, node: Node, steps: Synchronized) -> None:
    # The offender stands for another machine: its own CPU time is not what is measured.
    os.nice(10)
    running = offenders.KINDS[kind](node)
    steps.value = 0
    for _ in running:
        steps.value += 1


@dataclasses.dataclass
class Result:
    alone: dict[str, float]
    beside: dict[str, float]
    peak_mib: int
    lines: list[str]
    group_lines: list[str]
    steps: int
    live_ms: float

    def misses(self, budget_mib: int) -> list[str]:
        goals = {f"{name}: p99 more than {RATIO_MAX} times as high": self.beside[name] <= RATIO_MAX * alone for name, alone in self.alone.items()}
        goals |= {f"{name}: p99 of {P99_MAX_MS} ms or more": beside < P99_MAX_MS for name, beside in self.beside.items()}
        goals["/live took a second or more"] = self.live_ms < 1000
        goals["memory above the budget"] = self.peak_mib <= budget_mib
        goals[f"the log names the offender {len(self.lines)} times"] = offenders.is_named_once(self.lines)
        goals[f"the log has {len(self.group_lines)} lines about the offender's group"] = len(self.group_lines) <= GROUP_LINES_MAX
        goals["the offender did not complete a step"] = self.steps > 0
        return [goal for goal, is_met in goals.items() if not is_met]


def run(kind: str, seconds: float, budget_mib: int) -> Result:
    with contextlib.ExitStack() as stack:
        node = Node(pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory())), offenders.node_config(budget_mib))
        # Address space, which also counts the threads' stacks and the allocator's reservations.
        node.wrapper = ["prlimit", f"--as={(4 * budget_mib + 2048) << 20}"]
        stack.callback(node.kill)
        node.start()
        offenders.grant(node, "neighbour", TOPIC, GROUP)
        offenders.grant(node, offenders.USER, offenders.TOPIC, offenders.GROUP)
        # Forked before librdkafka starts its threads.
        context = multiprocessing.get_context("fork")
        steps, start = context.Value("q", -1), context.Event()
        offender = context.Process(target=lambda: (start.wait(), offend(kind, node, steps)), daemon=True)
        offender.start()
        neighbours = stack.enter_context(contextlib.closing(Neighbours(node)))
        stack.callback(offender.kill)
        neighbours.measure(1)
        alone = neighbours.measure(seconds)

        log_start = node.log.stat().st_size
        start.set()
        until("the offender has prepared its requests", lambda: steps.value >= 0 or not offender.is_alive())
        beside = neighbours.measure(seconds)
        began = time.monotonic()
        status, _ = admin.ask(node, "/live", timeout=10)
        live_ms = 1000 * (time.monotonic() - began) if status == 200 else math.inf
        node.check_alive()
        if not offender.is_alive():
            raise RuntimeError("the offender has ended")
        log = node.log.read_bytes()[log_start:].decode(errors="replace")
        return Result(alone, beside, peak_mib(node), offenders.lines_about(log), offenders.lines_about_group(log), steps.value, live_ms)


def main() -> int:
    kinds = "\n".join(f"  {name:18} {kind.__doc__}" for name, kind in offenders.KINDS.items())
    parser = argparse.ArgumentParser(
        "scripts/measure/neighbours", description=__doc__, epilog=f"kinds:\n{kinds}", formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("kinds", nargs="*", metavar="KIND", help="the default is all")
    parser.add_argument("--seconds", type=float, default=20, help="of each measurement (default: 20). Stalled connections are closed after 10 to 18 s")
    parser.add_argument("--budget", type=int, default=256, metavar="MIB", help="limits.memory.bytes-max (default: 256)")
    arguments = parser.parse_args()
    if unknown := set(arguments.kinds) - set(offenders.KINDS):
        parser.error(f"unknown kind: {', '.join(sorted(unknown))}")
    chosen, failed = arguments.kinds or list(offenders.KINDS), 0
    for kind in chosen:
        print(f"{kind}: {offenders.KINDS[kind].__doc__}", flush=True)
        try:
            result = run(kind, arguments.seconds, arguments.budget)
        except (RuntimeError, OSError, AssertionError, KafkaException) as error:
            misses = [f"{type(error).__name__}: {error}"]
        else:
            for name, alone in result.alone.items():
                print(f"  {name:8} p99 {alone:.1f} ms alone, {result.beside[name]:.1f} ms beside the offender, ratio {result.beside[name] / alone:.1f}")
            print(f"  memory   peak {result.peak_mib} MiB of {arguments.budget} MiB")
            print(f"  offender {result.steps} steps; /live in {result.live_ms:.0f} ms")
            for line in result.lines[:5] + result.group_lines[-1:]:
                print(f"  log      {line[:300]}")
            misses = result.misses(arguments.budget)
        for miss in misses:
            print(f"  MISSED   {miss}", flush=True)
        failed += bool(misses)
    print(f"{len(chosen) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
