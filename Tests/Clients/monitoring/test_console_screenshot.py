"""The scene of the README's screenshot: a consumer group in which one member falls behind. scripts/generate/console-screenshot saves it."""

import contextlib
import re
from collections.abc import Callable

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from playwright.sync_api import expect

from harness.browser import address, chromium, log_in, photograph
from harness.cluster import Cluster
from harness.console import TOKEN
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=25)

MEMBERS = 4
ROUNDS = 6
RECORDS_PER_ROUND = 500
LAG_PER_ROUND = (0, 3, 9, 0, 1, 0, 450, 500, 210, 0, 24, 2)
"""Of each partition. The range assignor gives the three slow ones to the third member."""


def have_equal_shares(members: list[Consumer]) -> bool:
    for member in members:
        member.poll(0.05)
    return all(len(member.assignment()) == len(LAG_PER_ROUND) // MEMBERS for member in members)


def test_the_page_of_a_group_shows_which_member_falls_behind(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, {"admin.token": TOKEN, "console.listener": "plaintext"})
    cluster.nodes[0].martlet("topics", "create", "orders", "--partitions", str(len(LAG_PER_ROUND)))
    producer = Producer({"bootstrap.servers": cluster.address, "enable.idempotence": True})
    settings = {"bootstrap.servers": cluster.address, "group.id": "billing", "enable.auto.commit": False}
    with contextlib.ExitStack() as stack:
        members = [stack.enter_context(Consumer(settings | {"client.id": f"billing-{number + 1}"})) for number in range(MEMBERS)]
        for member in members:
            member.subscribe(["orders"])
        until("the members share the partitions", lambda: have_equal_shares(members))

        browser = stack.enter_context(chromium())
        page = browser.new_context(viewport={"width": 1200, "height": 740}, timezone_id="UTC", color_scheme="light").new_page()
        page.set_default_timeout(DEADLINE * 1000)
        page.goto(address(cluster.nodes[0], "group", name="billing"))
        log_in(page, {"Admin token": TOKEN})

        for rounds in range(1, ROUNDS + 1):
            for number in range(RECORDS_PER_ROUND * len(LAG_PER_ROUND)):
                producer.produce("orders", b"order", partition=number % len(LAG_PER_ROUND))
            assert producer.flush(DEADLINE) == 0
            offsets = [TopicPartition("orders", partition, rounds * (RECORDS_PER_ROUND - lag)) for partition, lag in enumerate(LAG_PER_ROUND)]
            members[0].commit(offsets=offsets, asynchronous=False)
            expect(page.locator(".figure", has_text=re.compile(f"^{rounds * sum(LAG_PER_ROUND):,}$"))).to_be_visible()

        lanes = page.get_by_role("list", name="Members and their partitions").get_by_role("listitem")
        expect(lanes.filter(has_text="billing-3")).to_contain_text(f"3 partitions · lag {ROUNDS * sum(LAG_PER_ROUND[6:9]):,}")
        expect(page.get_by_role("img", name="Lag went from")).to_be_visible()
        photograph(page, "readme")
