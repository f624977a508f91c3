"""What every member program does alike: reads options and commands, tells what happens to it as JSON lines.

Options (JSON, the first argument): bootstrap, group, topic, client_id?, instance?, assignor (range, roundrobin, sticky,
cooperative), session_ms?, heartbeat_ms?, refresh_ms? (how old it lets metadata become), commit (see `Member.commit_mode`),
reset (earliest, latest). librdkafka and Java also take protocol (`consumer` for KIP-848; the server then has the assignor),
regex (an RE2 expression to subscribe to, which must match `topic` alone) and settings (the library's own).

Commands on standard input, one a line: `join` subscribes and begins, `leave` closes the consumer and ends the program; `go`:
see `count` below.

What it tells, each with `t`, the wall clock in seconds: `ready`, `joining`, `assigned` (parts, generation), `revoked` and
`lost` (parts; told when the application has let go of them), `records` (list of [partition, offset]), `ack` (a commit was
acknowledged: offsets by partition, `took` seconds, generation), `refused` (a commit was not; `postponed`: it will be tried
again), `error`, `leaving`, `left`.
"""

import abc
import json
import sys
import threading
import time


class Member(abc.ABC):
    """One member. Subclasses drive a library; `commit_mode` says when it commits:

    - `revoke`: what it consumed, only when partitions are taken from it and when it leaves;
    - `batch`: after every batch of records;
    - `count`: it consumes nothing, and from the command `go` on commits 1, 2, 3... for every partition it owns, every
      `every` seconds.
    """

    def __init__(self, options: dict):
        self.options = options
        self.topic: str = options["topic"]
        self.commit_mode: str = options.get("commit", "revoke")
        self.every: float = options.get("every", 0.02)
        self.positions: dict[int, int] = {}
        self.counts: dict[int, int] = {}
        self.owned: set[int] = set()
        self.lock = threading.Lock()
        self.may_join = threading.Event()
        self.going = threading.Event()
        self.leaving = threading.Event()

    def emit(self, event: str, **facts) -> None:
        line = json.dumps({"e": event, "t": time.time(), **facts})
        with self.lock:
            sys.stdout.write(line + "\n")
            sys.stdout.flush()

    def listen(self) -> None:
        """Obeys the commands; the end of input means leave."""
        for line in sys.stdin:
            if line.strip() == "join":
                self.may_join.set()
            elif line.strip() == "go":
                self.going.set()
            elif line.strip() == "leave":
                break
        self.leaving.set()
        self.may_join.set()

    def took_over(self, parts, generation: int | None) -> None:
        self.owned |= set(parts)
        self.emit("assigned", parts=sorted(parts), generation=generation)

    def let_go(self, parts, event: str = "revoked") -> None:
        parts = set(parts) & self.owned
        self.owned -= parts
        for p in parts:
            self.positions.pop(p, None)
        self.emit(event, parts=sorted(parts))

    def consumed(self, batch: list[tuple[int, int]]) -> None:
        """Records that the application has dealt with, as (partition, offset)."""
        for p, offset in batch:
            self.positions[p] = offset + 1
        self.emit("records", records=batch)

    def due(self, parts=None) -> dict[int, int]:
        """What is to be committed now for these partitions, or for all: by partition, the next offset."""
        if self.commit_mode == "count":
            if not self.going.is_set():
                return {}
            for p in self.owned:
                self.counts[p] = self.counts.get(p, int(self.options.get("from", 0))) + 1
            return {p: self.counts[p] for p in self.owned}
        return {p: o for p, o in self.positions.items() if parts is None or p in parts}

    def acknowledged(self, offsets: dict[int, int], began: float) -> None:
        self.emit("ack", offsets=offsets, took=time.time() - began, generation=self.generation())

    def refused(self, offsets: dict[int, int], began: float, error: BaseException | str) -> None:
        between = "REBALANCE_IN_PROGRESS" in str(error) or "RebalanceInProgress" in repr(error) or "already rebalanced" in str(error)
        verdict = "postponed" if between and self.leaving.is_set() else "refused"
        self.emit(verdict, offsets=offsets, took=time.time() - began, what=str(error)[:300] or type(error).__name__)

    LAST_COMMIT_WITHIN = 15
    """Seconds. The last commit is refused while the group is between two generations. That lasts until the slowest member's next heartbeat, 3 s
    by default, and again that long if another rebalance follows."""

    def last_tries(self):
        """Each turn is one more try of the last commit; stop when it is accepted. Who must leave without it says so: others will be given its
        records again."""
        if self.commit_mode == "count":
            return
        end = time.monotonic() + self.LAST_COMMIT_WITHIN
        while time.monotonic() < end:
            yield
        self.emit("error", what=f"leaves without its last commit, which was refused for {self.LAST_COMMIT_WITHIN} s")

    @abc.abstractmethod
    def generation(self) -> int:
        """The group's generation, as the library knows it."""

    @abc.abstractmethod
    def run(self) -> None:
        """Joins, works until `leaving`, commits what is due, and closes."""

    @classmethod
    def main(cls) -> None:
        member = cls(json.loads(sys.argv[1]))
        threading.Thread(target=member.listen, daemon=True).start()
        member.emit("ready")
        member.may_join.wait()
        try:
            member.emit("joining")
            member.run()
        except Exception as e:
            member.emit("error", what=f"{type(e).__name__}: {e}")
            raise
        member.emit("left")
