"""The web console in a real browser, on three nodes with real clients. MARTLET_SCREENSHOTS=FOLDER keeps a picture of each page."""

import json
import re
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from axe_playwright_python.sync_playwright import Axe
from confluent_kafka import Consumer, Producer, TopicPartition
from playwright.sync_api import Browser, Locator, Page, Response, expect

from harness.browser import address, chromium, log_in, photograph, press
from harness.cluster import Cluster
from harness.console import TOKEN, Api
from harness.flow import Flow
from harness.health import change
from harness.node import NODES, Node
from harness.racks import fill, start_in_racks
from harness.records import fresh
from harness.streams_member import StreamsMember, settle
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.computes(seconds=170)

HOSTILE = "<img src=x onerror=alert(1)>\"'</script>&amp; ?#/+%41"
ORDERS = 600
"""Records in each of the six partitions."""
BEGIN_MS = 1_893_456_000_000
"""2030-01-01T00:00:00Z, which retention will not reach soon. Each offset of `orders` is a second later."""


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    with chromium() as browser:
        yield browser


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    config = {"admin.token": TOKEN, "console.listener": "plaintext"}
    config |= {"group.initial.rebalance.delay.ms": 0, "log.message.timestamp.after.max.ms": 2**63 - 1}
    cluster = Cluster(tmp_path_factory.mktemp("console"), 3, config)
    try:
        cluster.start()
        cluster.nodes[0].martlet("topics", "create", "orders", "--partitions", "6")
        cluster.nodes[0].martlet("topics", "create", "ledger", "odd", "--partitions", "1")
        producer = Producer({"bootstrap.servers": cluster.address, "enable.idempotence": True})
        for number in range(6 * ORDERS):
            value = json.dumps({"order": number, "customer": 2**63 - 1, "items": ["tea", "milk"]})
            producer.produce("orders", value, f"order-{number}", number % 6, timestamp=BEGIN_MS + number // 6 * 1000 + number % 6)
        assert producer.flush(DEADLINE) == 0
        commit(cluster, "audit", dict.fromkeys(range(6), 100))
        yield cluster
    finally:
        cluster.end()


@pytest.fixture(scope="module", autouse=True)
def stuck(cluster: Cluster) -> Producer:
    """A transaction that stays open. It begins early, since it counts as holding readers back only after ten seconds."""
    producer = Producer({"bootstrap.servers": cluster.address, "transactional.id": HOSTILE, "transaction.timeout.ms": 800_000})
    producer.init_transactions(DEADLINE)
    producer.begin_transaction()
    producer.produce("ledger", b"open")
    assert producer.flush(DEADLINE) == 0
    return producer


@pytest.fixture
def page(request: pytest.FixtureRequest, browser: Browser, cluster: Cluster) -> Iterator[Page]:
    """No script may fail in it, and the policy for content may have nothing to refuse."""
    request.node.stash[NODES] = cluster.nodes
    faults: list[str] = []
    with browser.new_context(viewport={"width": 1280, "height": 800}, timezone_id="UTC") as context:
        context.set_default_timeout(DEADLINE * 1000)
        page = context.new_page()
        page.on("pageerror", lambda error: faults.append(str(error)))
        page.on("console", lambda message: faults.append(message.text) if message.type == "error" else None)
        yield page
    assert [fault for fault in faults if "Failed to load resource" not in fault] == []


def visit(page: Page, cluster: Cluster, view: str, node: Node | None = None, **query: object) -> None:
    is_first = page.url == "about:blank"
    page.goto(address(node or cluster.nodes[0], view, **query))
    if is_first:
        log_in(page, {"Admin token": TOKEN})


def commit(cluster: Cluster, group: str, offsets: dict[int, int], topic: str = "orders") -> None:
    with Consumer({"bootstrap.servers": cluster.address, "group.id": group}) as consumer:
        consumer.commit(offsets=[TopicPartition(topic, *place) for place in offsets.items()], asynchronous=False)


def member(cluster: Cluster, group: str, name: str, protocol: str = "classic") -> Consumer:
    consumer = Consumer({"bootstrap.servers": cluster.address, "group.id": group, "client.id": name, "enable.auto.commit": False, "group.protocol": protocol})
    consumer.subscribe(["orders"])
    return consumer


def share(*members: Consumer) -> None:
    def is_shared() -> bool:
        for consumer in members:
            consumer.consume(10_000, 0.05)
        return all(len(consumer.assignment()) == 6 // len(members) for consumer in members)

    until("the members share the partitions", is_shared)


def rows(page: Page, table: str) -> Locator:
    return page.get_by_role("table", name=table, exact=True).locator("tbody tr")


def setting(page: Page, name: str) -> Locator:
    return rows(page, "Settings").filter(has=page.locator(f'td:first-child > code:text-is("{name}")'))


def check_width(page: Page) -> None:
    boxes = page.locator("html, dialog, .scroll, .tabs")
    assert boxes.evaluate_all("(all) => all.filter((box) => box.scrollWidth > box.clientWidth).map((box) => box.ariaLabel ?? box.tagName)") == []


def check_access(page: Page, name: str) -> None:
    """axe finds nothing on a desk in the light, nor on a telephone in the dark, where nothing is past the edge of the screen."""
    for scheme, width in (("dark", 375), ("light", 1280)):
        page.emulate_media(color_scheme=scheme)
        page.set_viewport_size({"width": width, "height": 800})
        photograph(page, f"{name}-{scheme}")
        found = Axe().run(page, options={"preload": False, "resultTypes": ["violations"]})
        assert found.violations_count == 0, found.generate_report()
        check_width(page)


def test_a_browser_is_led_to_the_console_whose_first_page_is_small(page: Page, cluster: Cluster) -> None:
    origin = f"http://127.0.0.1:{cluster.nodes[0].admin_port}/"
    page.goto(origin)
    log_in(page, {"Admin token": "wrong"})
    expect(page.get_by_text("The admin token is wrong.")).to_be_visible()
    photograph(page, "login")
    answers: list[Response] = []
    page.on("response", lambda answer: answers.append(answer))
    log_in(page, {"Admin token": TOKEN})
    expect(page.get_by_text("All is well.")).to_be_visible()
    for number in (1, 2, 3):
        expect(page.get_by_role("region", name=f"Node {number}")).to_contain_text(re.compile(r"Up.*Disk.* of .*iB.*Records in memory.* of .*iB"))
    expect(page.get_by_role("list", name="Groups with the most lag").get_by_role("listitem").first).to_contain_text(re.compile("audit.*3,000"))
    assert all(answer.url.startswith(origin) and "default-src 'none'" in answer.headers["content-security-policy"] for answer in answers)
    # The stream of updates has no length, and later requests for the activity are updates too.
    sizes = {answer.url: int(answer.headers.get("content-length", 0)) for answer in answers}
    assert 10_000 < sum(sizes.values()) + len(Api(cluster.nodes[0], token=TOKEN).call("cluster")) < 100_000
    expect(page.locator(".gauge:has(progress)", has_text=re.compile("Replicas|Partitions"))).to_have_count(0)
    check_access(page, "cluster")
    page.get_by_role("link", name="Node 2").click()
    expect(setting(page, "node.id").locator("td").nth(1)).to_contain_text("2")
    expect(setting(page, "num.io.threads")).to_contain_text("no effect")
    expect(rows(page, "Settings").filter(has_text="`")).to_have_count(0)


def test_the_picture_shows_what_members_own_and_follows_them(page: Page, cluster: Cluster) -> None:
    lags = {0: 0, 1: 7, 2: 450, 3: 0, 4: 99, 5: 100}
    commit(cluster, "billing", {partition: ORDERS - lag for partition, lag in lags.items()})
    visit(page, cluster, "group", name="billing")
    lanes = page.get_by_role("list", name="Members and their partitions").get_by_role("listitem")
    expect(lanes).to_contain_text(["Unassigned partitions"])
    with member(cluster, "billing", "anna") as anna:
        with member(cluster, "billing", "bert") as bert:
            share(anna, bert)
            for name, consumer in (("anna", anna), ("bert", bert)):
                owned = sorted(place.partition for place in consumer.assignment())
                expect(lanes.filter(has_text=name).locator(".tile")).to_have_text([f"#{p}{lags[p]}" for p in owned])
            expect(lanes.locator(".tile")).to_have_class([f"tile lag-{level}" for level in (0, 1, 2, 0, 1, 2)])
            check_access(page, "group")
            press(page, "Reset offsets")
            press(page, "Preview")
            expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text("needs a group without members")
            page.keyboard.press("Escape")
        share(anna)
        anna.commit(offsets=[TopicPartition("orders", 2, ORDERS)], asynchronous=False)
        expect(lanes).to_contain_text(["6 partitions · lag 206"])
        expect(page.get_by_role("img", name="Lag went from 656 to 206")).to_be_visible()
        expect(page.get_by_role("list", name="Rebalances")).to_contain_text("(client bert) left")
        page.get_by_role("link", name="orders partition 1, lag 7").click()
        expect(rows(page, "Records").get_by_role("button")).to_have_text([str(offset) for offset in range(ORDERS - 7, ORDERS)])


def test_the_picture_shows_pending_revocations(page: Page, cluster: Cluster) -> None:
    commit(cluster, "shipping", {partition: ORDERS - 40 * partition for partition in range(6)})
    lanes = page.get_by_role("list", name="Members and their partitions").get_by_role("listitem")
    with member(cluster, "shipping", "anna", "consumer") as anna:
        share(anna)
        visit(page, cluster, "group", name="shipping")
        # A consumer revokes partitions only when it polls.
        with member(cluster, "shipping", "bert", "consumer") as bert:
            expect(lanes.filter(has_text="anna")).to_contain_text("3 to revoke")
            expect(lanes.filter(has_text="anna").get_by_role("link", name="to be revoked")).to_have_count(3)
            expect(lanes.filter(has_text="bert").get_by_role("link", name="awaited")).to_have_count(3)
            expect(page.get_by_role("list", name="Rebalances")).to_contain_text("to revoke partitions")
            expect(page.get_by_role("button", name="Reset offsets")).to_be_visible()
            check_access(page, "reconciling")
            share(anna, bert)
            expect(lanes.locator(".tile")).to_have_count(6)
            expect(page.get_by_role("list", name="Rebalances")).to_contain_text("reconciled after another")
            visit(page, cluster, "groups", search="shipping")
            expect(rows(page, "Groups")).to_contain_text([re.compile("600.*Stable.*consumer.*2")])


def test_a_streams_group_shows_why_it_is_not_ready_and_then_its_tasks(page: Page, cluster: Cluster) -> None:
    node = cluster.nodes[0]
    node.martlet("groups", "configure", "tally", "--config", "streams.num.standby.replicas=1", "--config", "streams.initial.rebalance.delay.ms=0")
    with StreamsMember(cluster.address, "tally", "anna", "votes") as anna, StreamsMember(cluster.address, "tally", "bert", "votes") as bert:
        anna.beat()
        visit(page, cluster, "group", name="tally")
        expect(page.get_by_text(re.compile("The group is not ready: .*votes"))).to_be_visible()
        node.martlet("topics", "create", "votes", "--partitions", "2")
        settle(anna, tasks=4)
        bert.beat()
        expect(rows(page, "Tasks")).to_contain_text([re.compile("process-anna.*to revoke"), re.compile("process-bert.*waits for")])
        settle(anna, bert, tasks=4, standbys=2)
        for row, each in enumerate((anna, bert)):
            expect(rows(page, "Tasks").nth(row).locator("td.wide")).to_have_text([" ".join(each.active), " ".join(each.standby)])
        expect(rows(page, "Subtopologies")).to_contain_text(["votes", "tally-changelog"])
        expect(page.get_by_role("list", name="Members and their partitions").locator(".tile")).to_have_count(4)
        expect(page.get_by_role("list", name="Rebalances")).to_contain_text("(client bert) joined")
        check_access(page, "streams")
        anna.leave()
        bert.leave()
    press(page, "Delete group")
    press(page, "Delete")
    expect(page.get_by_role("heading", name="Groups")).to_be_visible()
    node.martlet("topics", "delete", "votes", "tally-changelog", "tally-repartition")


def test_offsets_are_reset_to_what_the_preview_has_shown(page: Page, cluster: Cluster) -> None:
    commit(cluster, "replay", {0: 500, 1: 10})
    visit(page, cluster, "group", name="replay")
    press(page, "Reset offsets")
    press(page, "Preview")
    expect(rows(page, "Preview")).to_contain_text(["reads 500 records again", "reads 10 records again"])
    page.get_by_label("Move to").select_option("time")
    expect(rows(page, "Preview")).to_have_count(0)
    page.get_by_label("Local time").fill("2030-01-01T00:00:30")
    press(page, "Preview")
    expect(rows(page, "Preview")).to_contain_text(["reads 470 records again", "skips 20 records"])
    check_access(page, "reset")
    assert cluster.committed("replay", "orders", [0, 1]) == {0: 500, 1: 10}
    press(page, "Reset 2 offsets")
    expect(page.get_by_text("Reset 2 offsets of group replay.")).to_be_visible()
    assert cluster.committed("replay", "orders", [0, 1]) == {0: 30, 1: 30}
    assert cluster.nodes[0].says("console: a user with the admin token reset 2 offsets of group replay")
    press(page, "Delete group")
    press(page, "Delete")
    expect(page.get_by_role("heading", name="Groups")).to_be_visible()
    assert "replay" not in cluster.nodes[0].martlet("groups", "list")


def test_the_lag_chart_has_a_past_and_a_deleted_group_is_restored(page: Page, cluster: Cluster) -> None:
    cluster.nodes[0].martlet("topics", "create", "parcels", "--partitions", "1")
    producer = Producer({"bootstrap.servers": cluster.address, "enable.idempotence": True})
    for count, offset in ((300, 50), (100, 390)):
        for _ in range(count):
            producer.produce("parcels", b"parcel")
        assert producer.flush(DEADLINE) == 0
        commit(cluster, "couriers", {0: offset}, "parcels")
    visit(page, cluster, "group", name="couriers")
    # The page has seen only a lag of 10.
    expect(page.get_by_role("img", name=re.compile("Lag went from 250 to 10 .* at most 350"))).to_be_visible()
    photograph(page, "past-lag")
    press(page, "Delete group")
    press(page, "Delete")
    page.get_by_label("Find a group").fill("couriers")
    page.get_by_role("link", name="Open its offset history").click()
    expect(rows(page, "Offset history").first).to_contain_text(re.compile("group deleted1 offset of parcels.*martlet-console"))
    check_access(page, "offset-history")
    rows(page, "Offset history").first.get_by_role("button", name="Undo").click()
    press(page, "Preview")
    expect(rows(page, "Preview")).to_contain_text(["parcels-0–390starts there"])
    photograph(page, "undo")
    assert cluster.committed("couriers", "parcels", [0]) == {0: -1}
    press(page, "Restore 1 offset")
    expect(page.get_by_text("Restored an offset of group couriers.")).to_be_visible()
    assert cluster.committed("couriers", "parcels", [0]) == {0: 390}
    press(page, "Show the group")
    press(page, "Reset offsets")
    page.get_by_label("Move to").select_option("commit")
    page.get_by_label("Local time").fill("2020-01-01T00:00:30")
    press(page, "Preview")
    expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text("the history begins at")
    page.get_by_label("Local time").fill("2100-01-01T00:00:30")
    press(page, "Preview")
    expect(rows(page, "Preview")).to_contain_text(["390390stays"])
    cluster.nodes[0].martlet("topics", "delete", "parcels")


def test_records_are_found_and_shown_as_json_text_and_hex(page: Page, cluster: Cluster) -> None:
    visit(page, cluster, "topic", name="orders")
    keys = page.locator(".record-key")
    expect(keys).to_have_text([f"order-{number}" for number in range(3599, 3549, -1)])
    photograph(page, "records")
    press(page, "Older")
    expect(keys.first).to_have_text("order-3549")
    page.get_by_label("Begin with").select_option("time")
    page.get_by_label("Local time").fill("2030-01-01T00:00:10")
    expect(keys.first).to_have_text("order-60")
    page.get_by_role("searchbox").fill("ORDER-1234")
    expect(keys).to_have_text(["order-1234"])
    check_access(page, "search")
    press(page, str(1234 // 6))
    dialog, record = page.get_by_role("dialog"), {"order": 1234, "customer": 2**63 - 1, "items": ["tea", "milk"]}
    expect(dialog.locator("pre").last).to_have_js_property("innerText", json.dumps(record, indent=2))
    photograph(page, "record")
    dialog.get_by_label("Show as").select_option("text")
    expect(dialog.locator("pre").last).to_have_js_property("innerText", json.dumps(record))
    dialog.get_by_label("Show as").select_option("hex")
    expect(dialog.locator("pre").first).to_contain_text(b"order-1234".hex(" "))
    with page.expect_download() as download:
        press(page, "Download value")
    assert download.value.path().read_text() == json.dumps(record)


def test_a_search_is_given_up_for_the_next(page: Page, cluster: Cluster) -> None:
    slow = re.compile(r"api/records.*search=slow")
    page.route(slow, lambda _: None)
    with page.expect_request(slow):
        visit(page, cluster, "topic", name="orders", search="slow")
    with page.expect_event("requestfailed", lambda request: slow.search(request.url)):
        page.get_by_role("searchbox").fill("order-1234")
    expect(page.locator(".record-key")).to_have_text(["order-1234"])


def test_a_topic_is_made_written_followed_changed_and_deleted(page: Page, cluster: Cluster) -> None:
    node, dialog = cluster.nodes[0], page.get_by_role("dialog")
    visit(page, cluster, "topics")
    expect(rows(page, "Topics").filter(has_text="orders")).to_contain_text(re.compile("KiB3,600.*deleteaudit"))
    press(page, "Records")
    expect(rows(page, "Topics").first).to_contain_text("orders")
    press(page, "Records")
    expect(rows(page, "Topics").last).to_contain_text("orders")
    expect(page.locator("th[aria-sort=ascending]")).to_have_text("Records")
    photograph(page, "topics")
    press(page, "New topic")
    dialog.get_by_label("Name").fill("no spaces")
    press(page, "Create")
    expect(dialog.get_by_role("alert")).to_contain_text("INVALID_TOPIC")
    dialog.get_by_label("Name").fill("notes")
    press(page, "Create")
    page.get_by_role("link", name="notes").click()
    page.get_by_label("Begin with").select_option("live")
    press(page, "Produce a record")
    dialog.get_by_label("Value").fill("from the console")
    press(page, "Produce")
    expect(page.locator(".record-value")).to_have_text(["from the console"])
    assert node.martlet("consume", "notes") == "from the console\n"
    Api(cluster.nodes[1], token=TOKEN).post("produce", topic="notes", value="from elsewhere")
    expect(page.locator(".record-value")).to_have_text(["from elsewhere", "from the console"])
    flow = Flow(cluster.address, "notes", 1)
    try:
        expect(page.locator(".figures div", has_text="Records/s")).to_contain_text(re.compile("[1-9]"))
        page.get_by_role("link", name="Cluster").click()
        expect(page.get_by_role("list", name="Busiest topics")).to_contain_text(re.compile(r"notes[\d.]+k? records/s[\d.]+ \w*B/s"))
        page.get_by_role("list", name="Busiest topics").get_by_role("link", name="notes").click()
    finally:
        flow.stop()
    page.get_by_role("link", name="Settings").click()
    press(page, "Edit retention.ms")
    dialog.get_by_label("Value").fill("259200000")
    press(page, "Save")
    expect(rows(page, "Settings").first).to_contain_text(re.compile(r"retention.ms \w.*\.259200000 3 days"))
    expect(rows(page, "Settings").first).not_to_contain_text("no effect")
    press(page, "Name")
    press(page, "Name")
    expect(rows(page, "Settings").first).to_contain_text("unclean.leader.election.enable")
    expect(setting(page, "flush.messages")).to_contain_text("no effect")
    photograph(page, "settings")
    page.get_by_role("link", name="Partitions").click()
    press(page, "Add partitions")
    press(page, "Add")
    expect(rows(page, "Partitions")).to_have_count(2)
    press(page, "Delete topic")
    press(page, "Delete")
    expect(dialog.get_by_role("alert")).to_contain_text("nothing was deleted")
    dialog.get_by_role("textbox").fill("notes")
    press(page, "Delete")
    expect(rows(page, "Topics").locator("td:first-child")).to_have_text(["ledger", "odd", "orders"])


def test_names_from_clients_stay_text(page: Page, cluster: Cluster) -> None:
    producer = Producer({"bootstrap.servers": cluster.address})
    producer.produce("odd", HOSTILE, b"\xff\x00", headers={HOSTILE: HOSTILE}, timestamp=2**62)
    assert producer.flush(DEADLINE) == 0
    with member(cluster, f"{HOSTILE}\n\n\u202e", HOSTILE) as consumer:
        share(consumer)
        visit(page, cluster, "groups", search=HOSTILE)
        page.get_by_role("link", name=HOSTILE).click()
        expect(page.locator("h1")).to_have_text(HOSTILE + r"\u{a}\u{a}\u{202e}")
        expect(page.locator(".member strong")).to_have_text(HOSTILE)
        expect(page.get_by_role("list", name="Rebalances")).to_contain_text(f"(client {json.dumps(HOSTILE)}) joined")
        expect(page.locator("main img")).to_have_count(0)
    visit(page, cluster, "topic", name="odd")
    expect(rows(page, "Records")).to_contain_text([f"ff 00{HOSTILE}"])
    press(page, "0")
    expect(page.get_by_role("dialog")).to_contain_text(f"Header {HOSTILE}")
    expect(page.locator("main img, dialog img")).to_have_count(0)


def test_the_keyboard_keeps_its_place_while_the_page_changes(page: Page, cluster: Cluster) -> None:
    commit(cluster, "keys-a", {0: 1})
    commit(cluster, "keys-b", {0: 2})
    visit(page, cluster, "groups")
    names = rows(page, "Groups").locator("td:first-child a")
    expect(names.first).to_have_text("audit")
    check_access(page, "groups")
    page.keyboard.type("/keys-")
    expect(names).to_have_text(["keys-a", "keys-b"])
    for _ in ("state", "table", *"Group Lag State Protocol Members Topics".split(), "keys-a", "its topic", "keys-b"):
        page.keyboard.press("Tab")
    commit(cluster, "keys-a", {0: 3})
    expect(names).to_have_text(["keys-b", "keys-a"])
    page.keyboard.press("Enter")
    expect(page.locator("h1")).to_have_text("keys-b")
    expect(page.locator("main")).to_be_focused()


def test_a_transaction_that_holds_readers_back_is_shown_and_aborted(page: Page, cluster: Cluster) -> None:
    commit(cluster, "accounts", {0: 0}, "ledger")
    visit(page, cluster, "group", name="accounts")
    expect(rows(page, "Blocked consumers")).to_contain_text([HOSTILE])
    visit(page, cluster, "transactions")
    expect(rows(page, "Open transactions")).to_contain_text(["ledger-0"])
    expect(rows(page, "Blocked consumers")).to_contain_text([HOSTILE])
    photograph(page, "transactions")
    press(page, f"Abort {HOSTILE}")
    press(page, "Abort")
    expect(page.get_by_text("No open transactions.")).to_be_visible()
    until("the abort completes", lambda: json.loads(cluster.nodes[0].martlet("transactions", "list", "--open", "--output", "json")) == [])


def test_users_see_and_do_what_their_rules_allow(page: Page, new_node: Callable[..., Node]) -> None:
    authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    node = new_node({"sasl.enabled.mechanisms": "SCRAM-SHA-512", "authorizer.class.name": authorizer, "super.users": "User:root;User:ANONYMOUS"})
    for user in ("root", "alice"):
        node.martlet("users", "set", user, stdin="secret\n")
    root = Api(node, user="root", password="secret")
    for topic in ("news", "salaries", "hidden"):
        root.post("create-topic", topic=topic)
        root.post("produce", topic=topic, value=f"a record of {topic}")
    node.martlet("acls", "add", "alice", "--allow", "read", "--topic", "news")
    node.martlet("acls", "add", "alice", "--allow", "describe", "--topic", "salaries")
    page.goto(address(node, "cluster"))
    log_in(page, {"User": "alice", "Password": "secret"})
    expect(page.get_by_text("No problem was found, but the check is incomplete.")).to_be_visible()
    expect(page.get_by_text("own problems and states were not checked")).to_be_visible()
    page.goto(address(node, "topics"))
    expect(rows(page, "Topics").get_by_role("link")).to_have_text(["news", "salaries"])
    page.get_by_role("link", name="news").click()
    expect(page.get_by_text("a record of news")).to_be_visible()
    expect(page.get_by_role("button", name=re.compile("Produce|Delete"))).to_have_count(0)
    expect(page.get_by_text("Your ACLs allow no changes here")).to_be_visible()
    page.goto(address(node, "topic", name="salaries"))
    expect(page.get_by_text("TOPIC_AUTHORIZATION_FAILED")).to_be_visible()
    page.get_by_role("link", name="Access").click()
    expect(page.get_by_text("CLUSTER_AUTHORIZATION_FAILED")).to_be_visible()
    press(page, "Log out")
    log_in(page, {"User": "root", "Password": "secret"})
    expect(rows(page, "Users")).to_contain_text(["alice", "root"])
    page.get_by_role("link", name="ACLs").click()
    expect(rows(page, "ACLs")).to_contain_text(["User:aliceAllowReadtopic news", "User:aliceAllowDescribetopic salaries"])
    edit_access(page, node)


def edit_access(page: Page, node: Node) -> None:
    """A super user on the ACLs tab creates and deletes ACLs, a quota and a user, as the commands then show."""
    dialog = page.get_by_role("dialog")

    def listed(command: str) -> list[dict[str, Any]]:
        return json.loads(node.martlet(command, "list", "--output", "json"))

    def submit(fields: dict[str, str], button: str) -> None:
        for label, text in fields.items():
            dialog.get_by_label(label, exact=True).fill(text)
        dialog.get_by_role("button", name=button, exact=True).click()

    press(page, "New ACL")
    dialog.get_by_label("Names match").select_option("prefix")
    photograph(page, "new-acl")
    submit({"User": "bob", "Topic": "news", "Group": "readers"}, "Add")
    expect(rows(page, "ACLs").filter(has_text="bob")).to_contain_text(["AllowReadtopic news...", "AllowReadgroup readers..."])
    press(page, "New ACL")
    dialog.get_by_label("Purpose").select_option("single")
    dialog.get_by_label("Permission").select_option("deny")
    dialog.get_by_label("Resource type").select_option("cluster")
    dialog.get_by_role("combobox", name="Operation", exact=True).select_option("Alter")
    submit({"User": "bob"}, "Add")
    expect(rows(page, "ACLs")).to_have_count(5)
    check_access(page, "rules")
    press(page, "Delete allow Read on topic news... to User:bob")
    submit({}, "Delete")
    expect(rows(page, "ACLs")).to_have_count(4)
    assert [(rule["permission"], rule["operation"], rule["resource"]) for rule in listed("acls") if rule["principal"] == "User:bob"] == [
        ("allow", "Read", "readers"), ("deny", "Alter", "kafka-cluster"),
    ]

    page.get_by_role("link", name="Quotas").click()
    press(page, "New quota")
    submit({"User": "bob", "producer_byte_rate": "fast"}, "Save")
    expect(dialog.get_by_role("alert")).to_contain_text("expected a number, or a size")
    submit({"producer_byte_rate": "10 MiB", "request_percentage": "50"}, "Save")
    press(page, "Edit quotas of user bob")
    expect(dialog.get_by_label("producer_byte_rate")).to_have_value("10MiB")
    photograph(page, "edit-quota")
    submit({"request_percentage": "", "consumer_byte_rate": "2048"}, "Save")
    expect(rows(page, "Quotas")).to_contain_text(["user bob10 MiB/s2 KiB/s–"])
    assert listed("quotas") == [{"entity": {"user": "bob"}, "quotas": {"producer_byte_rate": 10 << 20, "consumer_byte_rate": 2048}}]
    photograph(page, "quotas")
    press(page, "Delete quotas of user bob")
    submit({}, "Delete")
    expect(page.get_by_text("No quotas.")).to_be_visible()

    page.get_by_role("link", name="Users").click()
    press(page, "New user")
    submit({"User": "alice", "Password": "first one", "Repeat the password": "first one"}, "Create")
    expect(dialog.get_by_role("alert")).to_contain_text("already exists")
    submit({"User": "bob"}, "Create")
    press(page, "Change password of bob")
    submit({"Password": "second one", "Repeat the password": "second one"}, "Save")
    expect(page.get_by_text("Changed the password of user bob.")).to_be_visible()
    Api(node).call("login", {"user": "bob", "password": "first one"}, status=401)
    assert Api(node, user="bob", password="second one").get("session")["user"] == "bob"
    press(page, "Delete bob")
    submit({}, "Delete")
    expect(rows(page, "Users")).to_have_count(2)
    assert [user["user"] for user in listed("users")] == ["alice", "root"]
    assert node.says("console: root deleted user bob") and "second one" not in node.log.read_text()


def test_a_read_only_console_says_so_and_fits_a_phone(page: Page, martlet: Node) -> None:
    topic = fresh("a-topic-whose-name-is-much-longer-than-the-screen-of-any-phone-is-wide")
    martlet.martlet("topics", "create", topic, "--partitions", "2")
    with Producer({"bootstrap.servers": martlet.address}) as producer:
        producer.produce(topic, "v" * 300, "k" * 100, 0)
    with Wire(martlet.host, martlet.port) as wire:
        assert wire.commit(topic, topic, {0: 0}) == [0]
    page.set_viewport_size({"width": 360, "height": 800})
    for table, view, query in [
        ("Topics", "topics", {"search": topic}),
        ("Records", "topic", {"name": topic}),
        ("Partitions", "topic", {"name": topic, "tab": "partitions"}),
        ("Settings", "topic", {"name": topic, "tab": "settings"}),
        ("Offsets", "group", {"name": topic}),
    ]:
        page.goto(address(martlet, view, **query))
        expect(rows(page, table).first).to_be_visible()
        expect(page.locator(".heading")).to_contain_text(re.compile("Read-only. To make changes, set admin.token and console.listener=PLAINTEXT"))
        expect(page.get_by_role("button", name=re.compile("New|Produce a|Delete|Edit|Reset"))).to_have_count(0)
        photograph(page, f"phone-{table}")
        check_width(page)


def test_records_and_offsets_are_deleted_as_the_preview_has_shown(page: Page, cluster: Cluster) -> None:
    node, dialog, api = cluster.nodes[0], page.get_by_role("dialog"), Api(cluster.nodes[0], token=TOKEN)
    node.martlet("topics", "create", "drafts", "--partitions", "2")
    for number in range(3):
        api.post("produce", topic="drafts", partition=number % 2, value="old")
    visit(page, cluster, "topic", name="drafts")
    press(page, "Delete records")
    dialog.get_by_role("combobox").select_option("all")
    press(page, "Preview")
    expect(rows(page, "Preview")).to_have_text(["drafts-0202", "drafts-1101"])
    api.post("produce", topic="drafts", partition=0, value="after the preview")
    press(page, "Delete 3 records")
    expect(dialog.get_by_role("alert")).to_contain_text("nothing was deleted")
    dialog.get_by_label("Type the topic's name").fill("drafts")
    photograph(page, "delete-records")
    press(page, "Delete 3 records")
    expect(page.get_by_text("Deleted the records of drafts-0 before offset 2, drafts-1 before offset 1.")).to_be_visible()
    assert node.martlet("consume", "drafts") == "after the preview\n"

    commit(cluster, "editors", {0: 2, 1: 1}, "drafts")
    commit(cluster, "editors", {0: 7})
    visit(page, cluster, "group", name="editors")
    press(page, "Delete offsets")
    dialog.get_by_label("Topic").fill("drafts")
    press(page, "Preview")
    expect(rows(page, "Preview")).to_have_count(2)
    commit(cluster, "editors", {0: 3}, "drafts")
    press(page, "Delete 2 offsets")
    expect(dialog.get_by_role("alert")).to_contain_text("changed since the preview")
    dialog.get_by_label("Topic").fill("drafts:0,1")
    press(page, "Preview")
    press(page, "Delete 2 offsets")
    expect(rows(page, "Offsets")).to_contain_text(["orders"])
    expect(rows(page, "Offsets")).to_have_count(1)
    assert cluster.committed("editors", "drafts", [0, 1]) == {0: -1, 1: -1}
    node.martlet("topics", "delete", "drafts")


def test_open_pages_follow_the_death_and_return_of_nodes(page: Page, cluster: Cluster) -> None:
    victim = cluster.coordinator("audit")
    number, serving = cluster.nodes.index(victim) + 1, next(node for node in cluster.nodes if node is not victim)
    visit(page, cluster, "cluster", serving)
    expect(page.get_by_text("All is well.")).to_be_visible()
    group = page.context.new_page()
    group.goto(address(serving, "group", name="audit"))
    expect(group.get_by_text(f"coordinated by node {number}")).to_be_visible()
    victim.kill()
    commit(cluster, "audit", {0: 101})
    expect(page.get_by_text(f"Node {number} is down")).to_be_visible()
    # The cluster lists the dead node for a few more seconds.
    expect(page.get_by_text(re.compile(f"(No node|Only node {number}) may be stopped now"))).to_be_visible()
    expect(rows(page, "Unhealthy partitions").filter(has_text="orders")).to_contain_text([f"{number} out of sync"] * 6)
    expect(group.get_by_role("link", name="orders partition 0, lag 499")).to_be_visible()
    photograph(page, "node-down")
    cluster.start()
    expect(page.get_by_text("All is well.")).to_be_visible()
    assert serving.stop() == 0
    expect(page.get_by_text("The data below is the last that was received.")).to_be_visible()
    # The module of that page cannot be loaded now.
    page.get_by_role("link", name="Topics").click()
    expect(page.get_by_role("heading", name="Topics")).to_be_visible()
    expect(page.get_by_text("This node does not respond")).to_be_visible()
    cluster.start()
    expect(group.get_by_role("heading", name="Log in")).to_be_visible()
    expect(page.get_by_role("heading", name="Log in")).to_be_visible()


def test_a_share_group_shows_its_unfinished_records_and_redrives_dead_letters(page: Page, cluster: Cluster) -> None:
    run, name = cluster.nodes[0].martlet, fresh("mailers")
    run("topics", "create", name, "--partitions", "1")
    run("produce", name, "-K:", stdin="ann:1\nbob:2\ncem:3\n")
    run("groups", "configure", name, "--dead-letter-topic", f"dlq.{name}", "--config", "share.retry.backoff.ms=10m")
    run("groups", "reset-offsets", name, "--share", "--topic", name, "--to-earliest", "--execute")
    run("consume", name, "--share-group", name, "--max", "1", "--acknowledge", "release")
    run("consume", name, "--share-group", name, "--max", "2", "--acknowledge", "reject")
    visit(page, cluster, "groups", search=name)
    rows(page, "Groups").filter(has_text="share").get_by_role("link", name=name).first.click()
    expect(rows(page, "Unfinished records")).to_have_text([re.compile("Waiting for a retry")])
    check_access(page, "queue")
    press(page, "Redrive dead letters")
    page.get_by_label("Key", exact=True).fill("cem")
    press(page, "Preview")
    press(page, "Redrive 1 record")
    expect(rows(page, "Unfinished records")).to_have_count(2)
    assert run("consume", name, "--share-group", name, "--max", "1").splitlines()[0] == "3"
    run("groups", "delete", name)
    run("topics", "delete", name, f"dlq.{name}")


def test_the_first_page_draws_the_nodes_by_rack(page: Page, new_cluster: Callable[..., Cluster]) -> None:
    racked = start_in_racks(new_cluster(3, {"admin.token": TOKEN, "console.listener": "plaintext", "limits.groups.shards": 2}, start=False), "aab")
    fill(racked, "t", [100_000] * 3)
    visit(page, racked, "cluster")
    rack = page.get_by_role("region", name="Rack a", exact=True)
    expect(rack.get_by_role("region")).to_have_count(2)
    expect(rack).to_contain_text(re.compile(r"5\d\d(\.\d)? KiB · leads 2 partitions"))
    expect(page.locator(".verdict")).to_contain_text("survives the loss of any one node, but not of a rack")
    photograph(page, "racks")


def test_the_first_page_shows_what_healing_does(page: Page, new_cluster: Callable[..., Cluster]) -> None:
    small = {"limits.groups.shards": 2, "limits.memory.bytes-max": "32MiB", "limits.metadata.heal-delay-ms": 3000}
    healing = new_cluster(3, {"admin.token": TOKEN, "console.listener": "plaintext", **small})
    first, _, third = healing.nodes
    fill(healing, "orders", [20_000_000] * 2)
    healing.add("--set", "limits.snapshots.bytes-per-second=600KiB")
    visit(page, healing, "cluster")
    card = page.locator("section.card", has=page.get_by_role("heading", name="Healing and balancing"))
    expect(card).to_contain_text(re.compile("auto.balance.mode=heal.*No partition is moving"))
    expect(page.get_by_role("region", name="Node 4")).not_to_contain_text("Voter")

    assert third.stop() == 0
    copying = re.compile(r"orders\d.* → .*4.*Node 3 is dead\.[\d.]+ MiB[\d.]+ (s|min)$")
    expect(rows(page, "Moves")).to_contain_text([copying] * 2)
    change(first, "cluster", "configure", "--node", "2", "node.state=drained")
    expect(card).to_contain_text("Drained Node 2.")
    card.scroll_into_view_if_needed()
    check_access(page, "healing")
    third.start()
    expect(card).to_contain_text("No partition is moving")
