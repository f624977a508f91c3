"""Links between nodes break, lose large packets or flap, while Java and librdkafka clients reach every node over TLS.

Node 1 is at one end of every faulty link. Run with `-s` to see how long each recovery took.
"""

import re
import time

import pytest

from harness.health import status
from harness.links import Links
from harness.network import NODES, Network
from harness.recovery import Applications, Timings
from harness.waiting import until

pytestmark = pytest.mark.measures(seconds=110)

PROBLEM_KIND = "nodes_apart"
EACH_NODE = [[number] for number in NODES]
NOTICED = 2
"""Seconds after a fault at which the new applications start. Earlier, the nodes would still respond as if the links worked."""


def broken_links(network: Network, asked: int) -> list[set[int]]:
    """The node ids in the text of each problem about a link, in the verdict that a command gets through this node."""
    texts = [problem["text"] for problem in status(network.cluster.nodes[asked - 1])["problems"] if problem["kind"] == PROBLEM_KIND]
    return [{int(number) for number in re.findall(r"(?<![\w.])\d+(?!\w|\.\d)", text)} for text in texts]


def names_links(network: Network, asked: int, peers: list[int]) -> bool:
    """Whether the verdict names the links from node 1 to these peers, and no link without node 1."""
    named = broken_links(network, asked)
    return all(any({1, peer} <= ids for ids in named) for peer in peers) and all(1 in ids for ids in named)


def check_recovery(network: Network, applications: Applications, peers: list[int]) -> None:
    """The links from node 1 to these peers have just become faulty."""
    timings = Timings()
    connected, fit = (NODES, {3}) if peers == [2] else (peers, {2, 3})
    groups = [application.group.name for application in applications.running + applications.new]

    def have_leaders_moved() -> bool:
        views = [set(network.leaders(asked, applications.topics)) for asked in connected]
        return all(view and view <= fit for view in views) and set(network.coordinators(3, groups)) <= fit

    time.sleep(NOTICED)
    applications.start_new()
    verdicts = {f"the verdict through node {asked} names the links": lambda asked=asked: names_links(network, asked, peers) for asked in connected}
    timings.watch({f"only nodes {sorted(fit)} lead and coordinate": have_leaders_moved, **verdicts}, pause=0.5)
    applications.measure(timings)
    timings.check()
    assert names_links(network, 3, peers), "the problem ended while the link was still faulty"

    network.links.heal()
    healed = time.monotonic()
    # `status` returns no nodes when the command fails, and no problems either.
    until("the problem ends", lambda: status(network.cluster.nodes[2])["nodes"] and not any(broken_links(network, asked) for asked in NODES), pause=0.5)
    print(f"{time.monotonic() - healed:5.1f} s  from the repair until the problem ends")
    applications.finish()


def test_clients_work_through_every_node_while_one_link_is_broken(network: Network) -> None:
    network.start()
    applications = Applications(network, running=EACH_NODE, new=EACH_NODE)
    network.links.disconnect(1, 2)
    check_recovery(network, applications, peers=[2])


def test_clients_work_through_every_node_while_one_link_loses_large_packets(network: Network) -> None:
    network.start()
    applications = Applications(network, running=[NODES], new=EACH_NODE)
    network.links.filter(Links.DROP_LARGE, 1, 2)
    check_recovery(network, applications, peers=[2])


def test_other_nodes_lead_while_all_links_of_a_node_lose_large_packets(network: Network) -> None:
    network.start()
    applications = Applications(network, running=[NODES], new=[NODES])
    network.links.filter(Links.DROP_LARGE, 1, 2, 3)
    check_recovery(network, applications, peers=[2, 3])


def test_a_node_whose_links_flap_stops_taking_its_leaderships_back(network: Network) -> None:
    outages, down_seconds, up_seconds = 5, 3, 6
    network.start()
    applications = Applications(network, running=[NODES], new=[])
    groups = [application.group.name for application in applications.running]
    timings = Timings()
    led: list[int] = []
    for outage in range(1, outages + 1):
        led.append((network.leaders(3, applications.topics) + network.coordinators(3, groups)).count(1))
        began = time.time()
        network.links.disconnect(1, 2, 3)
        time.sleep(down_seconds)
        until("the others notice the outage", lambda: set(network.leaders(3, applications.topics)) in ({2}, {3}, {2, 3}))
        network.links.heal()
        time.sleep(up_seconds if outage < outages else 0)
        timings.seconds[f"outage {outage}, before which node 1 had {led[-1]} leaderships: longest pause"] = max(applications.pauses(began).values())
    timings.check()
    applications.finish()
    assert led[0] > 0
    assert led[-2:] == [0, 0], f"node 1's leaderships before each outage: {led}"
