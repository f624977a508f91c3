"""Reads the recorded scenarios, and runs their steps."""

import json
import lzma
import pathlib
import time
from typing import Any

from replay.comparison import Comparison, Difference, narrow
from replay.connection import Arrival, Connection
from replay.placeholders import Placeholders, Unbound
from replay.server import PreparationFailed, Server, replace_acls
from replay.wording import compare_wording

RECORDINGS = pathlib.Path(__file__).with_name("recordings")

RETRY_SECONDS = 10
RAW_RESPONSE_SECONDS = 3
SILENCE_SECONDS = 0.3
"""How long a request with acks=0 must stay without a response."""
EARLY_MS, LATE_MS = 50, 500
"""By how much a response may miss the step's `min_ms` and `max_ms`."""

Step = dict[str, Any]


def read_scenarios(family: str) -> list[dict[str, Any]]:
    with lzma.open(RECORDINGS / f"{family}.jsonl.xz") as lines:
        return [json.loads(line) for line in lines]


def compare_times(step: Step, response: dict[str, Any], took_ms: int, place: str) -> Difference | None:
    if "throttle" in step and not step["throttle"][0] <= response["ThrottleTimeMs"] <= step["throttle"][1]:
        return Difference(f"{place}, throttle time", step["throttle"], response["ThrottleTimeMs"])
    if "min_ms" in step and took_ms < step["min_ms"] - EARLY_MS:
        return Difference(f"{place}, response time", f"at least {step['min_ms']} ms", f"{took_ms} ms")
    if "max_ms" in step and took_ms > step["max_ms"] + LATE_MS:
        return Difference(f"{place}, response time", f"at most {step['max_ms']} ms", f"{took_ms} ms")
    return None


class ScenarioRun:
    """One run of one scenario, with fresh names and connections of its own."""

    def __init__(self, server: Server, scenario: dict[str, Any]) -> None:
        self.server = server
        self.steps: list[Step] = scenario["steps"]
        self.logins: dict[str, dict[str, str]] = scenario.get("logins", {})
        self.placeholders = Placeholders(server.node_id)
        self.connections: dict[str, Connection] = {}
        self.send_times: dict[int, float] = {}

    def first_difference(self) -> Difference | None:
        try:
            for index, step in enumerate(self.steps):
                try:
                    if difference := self.run_step(index, step):
                        return difference
                except (OSError, PreparationFailed, Unbound) as error:
                    return Difference(f"step {index}", "that the step can run", repr(error))
            return None
        finally:
            for connection in self.connections.values():
                connection.close()

    def connection(self, step: Step) -> Connection:
        """Connects again if the connection was closed."""
        name = step["conn"]
        if name not in self.connections or self.connections[name].is_closed:
            self.connections[name] = self.server.connect(name, self.logins.get(name))
        return self.connections[name]

    def run_step(self, index: int, step: Step) -> Difference | None:
        match step:
            case {"sleep_ms": milliseconds}:
                time.sleep(milliseconds / 1000)
            case {"disconnect": True}:
                self.connections[step["conn"]].close()
            case {"rules": rules}:
                replace_acls(self.connection(step), self.placeholders.fill(rules))
            case {"pending": True}:
                self.send(index, step)
            case {"still_pending": _}:
                return self.expect_silence(index, step, step["for_ms"] / 1000)
            case {"completes": request_index}:
                return self.receive(index, step, request_index)
            case {"token": token}:
                return self.compare(step, self.connection(step).exchange_token(self.placeholders.fill(token)), f"step {index} SASL token")
            case {"decode": _}:
                return self.call_with_raw_bytes(index, step)
            case {"response": None}:
                self.send(index, step)
                return self.expect_silence(index, step, SILENCE_SECONDS)
            case _:
                return self.call(index, step)
        return None

    def send(self, index: int, step: Step) -> None:
        connection, request = self.connection(step), self.placeholders.fill(step["request"])
        self.send_times[index] = time.monotonic()
        connection.send(step["api"], step["version"], request)

    def receive(self, index: int, step: Step, request_index: int) -> Difference | None:
        request = self.steps[request_index]
        response = self.connections[step["conn"]].receive(request["api"], request["version"])
        took_ms = int((time.monotonic() - self.send_times[request_index]) * 1000)
        place = f"step {index} {request['api']}"
        return self.compare(step, response, place) or compare_times(step, response, took_ms, place)

    def call(self, index: int, step: Step) -> Difference | None:
        deadline = time.monotonic() + RETRY_SECONDS
        while True:
            self.send(index, step)
            difference = self.receive(index, step, index)
            if not difference or not step.get("retry") or time.monotonic() > deadline:
                return difference
            time.sleep(0.05)

    def call_with_raw_bytes(self, index: int, step: Step) -> Difference | None:
        connection = self.connection(step)
        if raw := step.get("raw"):
            connection.send_body(raw["api_key"], raw["version"], bytes.fromhex(raw["body_hex"]), is_flexible=raw["flexible_header"])
        else:
            connection.send_bytes(bytes.fromhex(step["frame_hex"]))
        api, version = step["decode"]
        return self.compare(step, connection.receive(api, version, RAW_RESPONSE_SECONDS), f"step {index} raw bytes")

    def expect_silence(self, index: int, step: Step, seconds: float) -> Difference | None:
        arrival = self.connections[step["conn"]].wait(seconds)
        return None if arrival is Arrival.TIMEOUT else Difference(f"step {index}", f"no response for {seconds} s", arrival.value)

    def compare(self, step: Step, response: dict[str, Any], place: str) -> Difference | None:
        narrow(response, step, self.placeholders)
        difference = Comparison(self.placeholders, step.get("ignore", [])).compare(step["response"], response, place)
        return difference or compare_wording(step["response"], response, self.placeholders, place)
