"""The dashboards that we ship: a real Prometheus scrapes a cluster at work, and each of their queries shows something."""

import json
import re
import shutil
import socket
import threading
import time

import pytest
from confluent_kafka import Consumer
from grafana_foundation_sdk.cog import plugins
from grafana_foundation_sdk.cog.encoder import JSONEncoder
from grafana_foundation_sdk.models.dashboard import Dashboard

from harness.batches import batch
from harness.flow import Flow
from harness.node import ROOT
from harness.ports import free_port
from harness.prometheus import Prometheus
from harness.records import fresh
from harness.waiting import DEADLINE
from harness.wire import Wire

pytestmark = pytest.mark.sleeps

DOCKER = ROOT / "docker"
DASHBOARDS = sorted((DOCKER / "grafana/dashboards").glob("*.json"))

RARE = {
    # A snapshot is on its way for some milliseconds, and only to a node that has lost its disk or was away for long.
    "sum(martlet_raft_snapshots_in_transfer) > 0",
}
"""Queries that may well show nothing, without their choice of job."""


def panels(path) -> list[dict]:
    return json.loads(path.read_text())["panels"]


@pytest.mark.parametrize("path", DASHBOARDS, ids=lambda path: path.stem)
def test_a_dashboard_is_what_grafana_takes(path):
    board = json.loads(path.read_text())
    assert board["schemaVersion"] >= 39 and board["uid"] and board["title"]
    assert board.get("id") is None, "an id of its own is Grafana's business"
    shown = board["panels"]
    assert len({panel["id"] for panel in shown}) == len(shown)
    taken: dict[tuple[int, int], str] = {}
    for panel in shown:
        at = panel["gridPos"]
        assert at["x"] + at["w"] <= 24, panel["title"]
        for cell in ((x, y) for x in range(at["x"], at["x"] + at["w"]) for y in range(at["y"], at["y"] + at["h"])):
            assert cell not in taken, f"{panel['title']} lies over {taken[cell]}"
            taken[cell] = panel["title"]

    # Whatever asks does so through the variable, which offers each Prometheus that Grafana knows: the provisioned one is the default.
    variables = {v["name"]: v for v in board["templating"]["list"]}
    assert (variables["datasource"]["type"], variables["datasource"]["query"]) == ("datasource", "prometheus")
    asking = [v for v in variables.values() if v["type"] == "query"] + [p for p in shown if p["type"] != "row"]
    asking += [target for panel in shown for target in panel.get("targets", [])]
    assert all(one["datasource"] == {"type": "prometheus", "uid": "${datasource}"} for one in asking)
    for panel in shown:
        letters = [target["refId"] for target in panel.get("targets", [])]
        assert len(set(letters)) == len(letters), panel["title"]


def lost(given, taken, place="") -> list[str]:
    """Where what was given is not what was taken."""
    if isinstance(given, dict) and isinstance(taken, dict):
        return [found for key in given for found in lost(given[key], taken.get(key), f"{place}/{key}")]
    if isinstance(given, list) and isinstance(taken, list) and len(given) == len(taken):
        return [found for i, pair in enumerate(zip(given, taken)) for found in lost(*pair, f"{place}/{i}")]
    return [] if given == taken else [place]


@pytest.mark.parametrize("path", DASHBOARDS, ids=lambda path: path.stem)
def test_grafanas_own_schema_knows_all_of_a_dashboard(path):
    """Grafana's makers generate this library from the schemas that Grafana reads dashboards by: what these do not know does not survive it."""
    plugins.register_default_plugins()
    board = json.loads(path.read_text())
    taken = json.loads(JSONEncoder().encode(Dashboard.from_json(board)))
    # The text of a variable's query once more, for older releases.
    assert [place for place in lost(board, taken) if not place.endswith("/definition")] == []


def test_grafana_is_given_the_dashboards_and_their_source():
    compose = (DOCKER / "compose.yaml").read_text()
    assert "./grafana/dashboards:/etc/grafana/dashboards:ro" in compose and "./grafana/provisioning:/etc/grafana/provisioning:ro" in compose
    home = re.search(r"DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/(\S+)", compose)
    assert home and home[1] in [path.name for path in DASHBOARDS]
    assert "path: /etc/grafana/dashboards" in (DOCKER / "grafana/provisioning/dashboards/martlet.yaml").read_text()
    source = (DOCKER / "grafana/provisioning/datasources/prometheus.yaml").read_text()
    assert "type: prometheus" in source and "isDefault: true" in source and "http://prometheus:9090" in source
    # Grafana chooses $__rate_interval by it.
    scraped = re.search(r"scrape_interval: (\S+)", (DOCKER / "prometheus.yaml").read_text())
    assert scraped and f"timeInterval: {scraped[1]}" in source


class Life:
    """What happens in a cluster that is used: members come and go, clients err, topics are made, some clients are not let in."""

    def __init__(self, cluster, group: str, topic: str):
        self.cluster, self.group, self.topic = cluster, group, topic
        self.stopping, self.failure = threading.Event(), None
        self.threads = [threading.Thread(target=self._guarded, args=[work], daemon=True) for work in (self.visit, self.err)]
        for thread in self.threads:
            thread.start()

    def _guarded(self, work) -> None:
        try:
            while not self.stopping.is_set():
                work()
        except Exception as error:
            self.failure = error

    def consumer(self) -> Consumer:
        consumer = Consumer({"bootstrap.servers": self.cluster.address, "group.id": self.group, "auto.offset.reset": "earliest"})
        consumer.subscribe([self.topic])
        return consumer

    def visit(self) -> None:
        """A second member, for a moment."""
        visitor = self.consumer()
        visitor.consume(50, timeout=1)
        visitor.close()

    def err(self) -> None:
        with Wire("127.0.0.1", self.cluster.port) as wire:
            assert wire.create_topic(fresh("made"), 1, replicas=3) == 0
            assert wire.produce(self.topic, 99, batch([b"x"]))[0] == 3
        with socket.create_connection(("127.0.0.1", self.cluster.port), 5, source_address=("127.0.0.2", 0)) as refused:
            refused.settimeout(5)
            assert refused.recv(1) == b""
        self.stopping.wait(0.5)

    def stop(self) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join(DEADLINE)
        assert self.failure is None, self.failure


def test_every_query_shows_something(new_cluster, tmp_path):
    # A configured SeaweedMQ has its series, even if it never responds.
    queue = {f"seaweedmq.{server}": f"127.0.0.1:{free_port()}" for server in ("broker", "filer")}
    cluster = new_cluster(3, {"max.connections.per.ip.overrides": "127.0.0.2:0", **queue})
    topic, group = fresh("shown"), fresh("g-shown")
    with Wire("127.0.0.1", cluster.port) as wire:
        assert wire.create_topic(topic, 6, replicas=3) == 0
    cluster.nodes[0].martlet("topics", "create", "published", "--config", "seaweedmq.topic=kafka/published")
    source = new_cluster(1)
    source.nodes[0].martlet("topics", "create", "mirrored")
    cluster.nodes[0].martlet("mirror", "create", "old", "--from", source.address, "--topics", "mirrored")
    prometheus = Prometheus(tmp_path / "prometheus", cluster.nodes)
    flow = Flow(cluster.address, topic, 6)
    life = Life(cluster, group, topic)
    steady = life.consumer()
    try:
        prometheus.wait_scraped(3)
        # What is chosen above the panels, as Grafana fills it in: the first job, and all groups.
        assert prometheus.label_values("job", "martlet_info") == ["martlet"]
        expressions = [target["expr"] for path in DASHBOARDS for panel in panels(path) for target in panel.get("targets", [])]
        queries = {e.replace("$job", "martlet").replace("$group", ".*").replace("$__rate_interval", "4s") for e in expressions}
        assert len(queries) > 30 and not [query for query in queries if "$" in query]
        missing, end = queries, time.monotonic() + DEADLINE
        while missing := {query for query in missing if not prometheus.ever(query)}:
            if {query.replace('{job="martlet"}', "") for query in missing} <= RARE:
                break
            assert time.monotonic() < end and life.failure is None, f"nothing is shown by {missing}; {life.failure}"
            for message in steady.consume(10_000, timeout=0.3):
                assert not message.error(), message.error()
        assert prometheus.label_values("group", 'martlet_group_state{job="martlet"}') == [group]
        life.stop()
    finally:
        life.stopping.set()
        flow.stop()
        steady.close()
        prometheus.end()
        shutil.rmtree(tmp_path / "prometheus/data")
