"""The container image, the shipped Compose files and the README's first steps, on a real Docker engine."""

import contextlib
import dataclasses
import json
import os
import re
import shlex
import shutil
import socket
import sys
import warnings
from collections.abc import Iterator
from pathlib import Path

import pytest
import requests
import yaml
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from harness import containers
from harness.containers import docker, succeeds
from harness.examples import PREPARE, example
from harness.manual import FENCED, commented_lines, copy_checkout, runnable_blocks
from harness.node import ROOT
from harness.secured_node import DENIED, TOPIC, SecuredNode
from harness.terminal import Terminal
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=300)

IMAGE = "martlet-test:7.0.0"
"""For KRaft, Testcontainers takes the tag for Confluent's version."""
NODES = [f"martlet-martlet-{node}-1" for node in (1, 2, 3)]
AWAIT_HEALTH = "until martlet cluster status --may-stop any; do sleep 1; done"


@pytest.fixture(scope="module", autouse=True)
def scratch() -> Iterator[Path]:
    with contextlib.ExitStack() as stack:
        try:
            directory = stack.enter_context(containers.engine())
        except containers.NoEngine as error:
            warnings.warn(f"no Docker engine: {error}", stacklevel=1)
            pytest.skip("no Docker engine can start on this machine")
        containers.build_image(directory, IMAGE)
        yield directory


@pytest.fixture(scope="module")
def certs_image(scratch: Path) -> None:
    containers.import_debian(scratch)
    docker("compose", "--env-file", "/dev/null", "--file", ROOT / "docker/compose.yaml", "build", "certs")


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    """A clone whose path needs quoting. docker/up builds its image there, but the first stage copies the program under test instead of compiling."""
    checkout = tmp_path / "my checkout"
    copy_checkout(checkout)
    for name in ("Package.swift", ".dockerignore"):
        shutil.copy(ROOT / name, checkout)
    dockerfile = checkout / "docker/Dockerfile"
    text, stages = re.subn(r"(?ms)^FROM swift.*?(?=^FROM )", f"FROM scratch AS build\nCOPY --from={IMAGE} / /out\n", dockerfile.read_text())
    assert stages == 1
    dockerfile.write_text(text)
    return checkout


@pytest.fixture
def terminal(certs_image: None, checkout: Path, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Terminal]:
    """A reader's terminal, with Bash unless the test names another shell."""
    variables = {name: value for name, value in os.environ.items() if not name.startswith(("MARTLET_", "XDG_"))}
    terminal = Terminal(checkout, variables | {"SEAWEEDFS_VERSION": "test", "HOME": str(tmp_path)}, getattr(request, "param", "bash"))
    try:
        yield terminal
    finally:
        terminal.close()
        print(docker("compose", "--project-name", "martlet", "logs"))
        docker("compose", "--project-name", "martlet", "down", "--volumes", "--timeout", "0")


def blocks(page: str, language: str = "sh") -> list[str]:
    """Also those that only run with Docker."""
    return [block["text"] for block in FENCED.finditer((ROOT / page).read_text()) if block["language"] == language]


def runnable(page: str) -> list[str]:
    return [block.commands for block in runnable_blocks((ROOT / page).read_text())]


def quoted_commands(page: str, start: str) -> list[str]:
    """The commands in a page's sentences and tables."""
    commands = re.findall(rf"`({start}[^`]*)`", (ROOT / page).read_text())
    assert commands
    return commands


def run_example(terminal: Terminal, language: str, directory: Path, secure: bool = False) -> None:
    """Runs a program of clients.md, as it is printed there, until it shows its record."""
    directory.mkdir()
    command = PREPARE[language](example(language, secure), directory)
    terminal.start(shlex.join(["env", f"--chdir={directory}", *command]))
    terminal.expect("order-1: two coffees\n")
    terminal.interrupt()


def console(port: int, call: str, **body: object) -> requests.Response:
    return requests.request("POST" if body else "GET", f"http://127.0.0.1:{port}/console/api/{call}", json=body or None, timeout=DEADLINE)


def published_ports() -> set[str]:
    return set(re.findall(r"(\S+)->", docker("ps", "--format", "{{.Ports}}")))


def check_the_wrapper(terminal: Terminal, topic: str, outside: Path) -> None:
    """`martlet` behaves like the program: with Ctrl-C, in a pipe, with questions and with the reader's files."""

    def has_no_member() -> bool:
        return not json.loads(terminal.run(f"martlet groups describe {topic} --output json 2>/dev/null"))["members"]

    terminal.run(f"martlet topics create {topic} --partitions 1\necho seen | martlet produce {topic}")
    terminal.start(f"martlet consume {topic} --group {topic} --follow")
    terminal.expect("seen\n")
    terminal.interrupt()
    until("the consumer has ended after Ctrl-C", has_no_member)
    terminal.run(f"martlet produce {topic} --value later")
    assert terminal.run(f"martlet consume {topic} --group {topic} 2>/dev/null | cat -A") == "later$\n"

    # The consumer notices the closed pipe at its next record.
    terminal.run(f"martlet produce {topic} --value last")
    terminal.run(f"martlet consume {topic} --group {topic} --follow | (head -n 1; exec <&-; martlet produce {topic} --value more </dev/null)", status=None)
    until("the consumer has ended with its pipe", has_no_member)
    assert terminal.run(f"martlet consume {topic} --group {topic} 2>/dev/null | cat") == "more\n"

    for redirection in ("", ">/dev/null"):
        terminal.start(f"martlet topics delete {topic} {redirection}")
        terminal.expect("Type yes:")
        terminal.type("no\n")
        terminal.finish(status=1)
    outside.write_text('"string"')
    assert "version 1" in terminal.run(f"martlet schemas register {topic}-value {outside}")


@contextlib.contextmanager
def running(*arguments: str) -> Iterator[str]:
    """Yields a container that the image's own health check has found healthy."""
    name = docker("run", "--detach", "--health-interval=1s", "--health-start-interval=1s", *arguments).splitlines()[-1]

    def is_healthy() -> bool:
        state = json.loads(docker("inspect", name))[0]["State"]
        assert state["Running"]
        return state["Health"]["Status"] == "healthy"

    try:
        until("the container is healthy", is_healthy, pause=0.3)
        yield name
    finally:
        print(docker("logs", name))
        docker("rm", "--force", "--volumes", name)


def produce(settings: dict[str, str], values: range) -> None:
    errors = []
    producer = Producer({**settings, "enable.idempotence": True})
    for value in values:
        producer.produce("orders", str(value), key=str(value), on_delivery=lambda error, _: errors.append(error))
    producer.flush(DEADLINE)
    assert errors == [None] * len(values)


@pytest.mark.parametrize("terminal", ["zsh"], indirect=True)
def test_the_readme_and_the_start_pages_work_in_order_on_a_terminal(terminal: Terminal, tmp_path: Path) -> None:
    start, record, failover, stop, _ = blocks("README.md")
    started = terminal.run(start)
    assert commented_lines(started.partition("Next steps")[2]) == []
    assert "first order" in terminal.run(record).splitlines()
    for language in PREPARE:
        run_example(terminal, language, tmp_path / language)
    assert "3 brokers" in terminal.run("kcat -F .build/compose/librdkafka.properties -L")
    assert "orders" in terminal.run("martlet topics list --command-config .build/compose/client.properties")

    for url in re.findall(r"Web console: (\S+)", started) + re.findall(r"<(http://127.*?)>", (ROOT / "README.md").read_text()):
        assert "<title>Martlet" in requests.get(url, headers={"Accept": "application/xhtml+xml"}, timeout=DEADLINE).text
    assert all(address.startswith("127.0.0.1:") for address in published_ports())
    for port in (9095, 9105, 9115):
        assert console(port, "create-topic", topic=f"from-{port}").ok
        assert requests.get(f"http://127.0.0.1:{port}/debug/settings", timeout=DEADLINE).status_code == 401
    assert "martlet_" in docker("exec", "martlet-martlet-2-1", "wget", "-qO-", "http://martlet-1:9095/metrics"), "as Prometheus scrapes it"
    assert not re.search(r"https?://", docker("logs", "martlet-martlet-1-1")), "a container cannot know a URL that works"

    measured = terminal.run(failover)
    assert re.search(r"pause +\d+ ms", measured) and " after: no rebalance" in measured and " 0 lost, 0 repeated" in measured
    assert "bench-failover" not in terminal.run("martlet topics list\nmartlet groups list")

    terminal.run("".join(runnable("docs/start/tools.md")))
    create_queue, *queue = runnable("docs/start/queues.md")
    terminal.run(create_queue)
    (tmp_path / "worker.py").write_text(blocks("docs/start/queues.md", "python")[0])
    terminal.start(shlex.join([sys.executable, str(tmp_path / "worker.py")]))
    terminal.expect("sending first message")
    describe = ["exec", "martlet-martlet-1-1", "martlet", "groups", "describe", "mailers", "--output", "json"]
    until("the worker has accepted it", lambda: '"lag":0' in docker(*describe))
    terminal.interrupt()
    assert "second message" in terminal.run("".join(queue)).splitlines()
    # The first block starts a single node, for a reader who has no cluster.
    assert "orders-value: version 2" in terminal.run("".join(runnable("docs/start/schemas.md")[1:]))

    check_the_wrapper(terminal, "on-host", tmp_path / "order.avsc")
    terminal.run("export MARTLET_IN_CONTAINER=1")
    check_the_wrapper(terminal, "in-container", tmp_path / "order.avsc")

    terminal.run(stop)
    assert docker("ps", "--quiet") == ""


def test_the_command_works_after_a_second_start_and_without_the_image_id_of_the_containers(terminal: Terminal) -> None:
    consume = "martlet consume orders\nMARTLET_IN_CONTAINER=1 martlet consume orders"
    terminal.run("".join(blocks("README.md")[:2]))
    terminal.run("docker/down\ndocker/up")
    assert terminal.run(consume).splitlines().count("first order") == 2

    # With the containerd image store, every build replaces the image's id, and Compose keeps the containers. This has that effect on any engine.
    terminal.run("docker/down")
    image = docker("inspect", "--format", "{{.Image}}", NODES[0])
    docker("tag", IMAGE, "martlet:unoptimised")
    docker("rmi", "--force", image)
    assert not succeeds("image", "inspect", image)
    docker("start", *NODES)
    terminal.run(AWAIT_HEALTH)
    assert terminal.run(consume).splitlines().count("first order") == 2


def test_the_manuals_compose_commands_keep_the_image_files_and_variables_of_the_start(terminal: Terminal, checkout: Path) -> None:
    def nodes() -> list[tuple[object, ...]]:
        inspected = json.loads(docker("inspect", *NODES))
        return [(node["State"]["Status"], node["Config"]["Image"], sorted(node["Config"]["Env"]), node["HostConfig"]["PortBindings"]) for node in inspected]

    terminal.run("(cd docker && MARTLET_PORT_3=9213 CONSOLE_PORT_1=9295 ./up -f compose.plaintext.yaml)\nsource .build/compose/env")
    terminal.run(blocks("README.md")[1] + "martlet health\nMARTLET_IN_CONTAINER=1 martlet health")
    before = nodes()
    for command in quoted_commands("docs/operate/cluster.md", "docker compose"):
        terminal.run(command)
        if " up " in command:
            assert nodes() == before
            terminal.run(AWAIT_HEALTH)
    terminal.run(quoted_commands("docs/operate/deploy.md", "docker compose up")[0])
    terminal.run("martlet topics create audited")
    [logs] = quoted_commands("docs/reference/audit-log.md", "docker compose")
    until("the audit log has the topic", lambda: '"action":"CreateTopics"' in terminal.run(logs))

    (checkout / "docker/.env").write_text(f"MARTLET_IMAGE={IMAGE}\n")
    [upgrade] = [line for line in blocks("docs/operate/upgrade.md")[0].splitlines() if "--compose" in line]
    terminal.run(f"{upgrade} --node 3 --settle 1")
    assert nodes() == [*before[:2], ("running", IMAGE, *before[2][2:])]
    assert "first order" in terminal.run("martlet consume orders").splitlines()


def test_the_command_in_a_container_reaches_the_printed_addresses_and_its_own_node(terminal: Terminal) -> None:
    started = terminal.run(f"export MARTLET_IMAGE={IMAGE} MARTLET_IN_CONTAINER=1\n" + "".join(blocks("README.md")[:2]))
    [registry] = re.findall(r"Schema registry: (\S+)", started)
    for options in (
        '-b SSL://$KAFKA_BOOTSTRAP_SERVERS --tls-ca "$KAFKA_CA_FILE"',
        '-b SSL://martlet-1:9092 --tls-ca "$KAFKA_CA_FILE"',
        "--command-config .build/compose/client.properties",
    ):
        assert "first order" in terminal.run(f"martlet consume orders {options}").splitlines()
    terminal.run(f'martlet schemas list --schema-registry {registry} --schema-registry-ca "$KAFKA_CA_FILE"')
    terminal.run("until martlet health; do sleep 1; done\ndocker/down")

    terminal.run(runnable("docs/start/schemas.md")[0])
    terminal.run("martlet topics list -b 127.0.0.1:9092")
    assert "127.0.0.1:9092" in terminal.run("ss -ltn"), "the image's default would expose the node to the network"
    terminal.run("kill $! && wait")
    until("the node has stopped", lambda: docker("ps", "--quiet") == "")


def test_a_clone_with_a_strict_umask_serves_an_application_in_its_own_compose_project(terminal: Terminal, checkout: Path, tmp_path: Path) -> None:
    terminal.run("umask 077\nchmod -R go= .\n" + "".join(blocks("README.md")[:2]))
    for name in re.findall(r'"\./([^:]+):', "".join(file.read_text() for file in checkout.glob("docker/compose*.yaml"))):
        docker("run", "--rm", "--volume", f"{checkout}/docker/{name}:/mounted:ro", IMAGE, "sh", "-c", "cp -r /mounted /tmp")

    application = tmp_path / "shop"
    application.mkdir()
    (application / "compose.yaml").write_text(blocks("docs/operate/deploy.md", "yaml")[0])
    (application / "Dockerfile").write_text(f"FROM {IMAGE}\nENTRYPOINT martlet consume orders -b SSL://$KAFKA_BOOTSTRAP_SERVERS --tls-ca $KAFKA_CA_FILE\n")
    assert "first order" in terminal.run(f"cd {application}\ndocker compose up --exit-code-from app\ndocker compose down --volumes")
    assert "first order" in terminal.run("martlet consume orders"), "the application's commands leave the cluster alone"


def test_a_start_that_fails_before_the_nodes_shows_why(terminal: Terminal, checkout: Path) -> None:
    (checkout / "full.yaml").write_text('services: { certs: { command: ["echo no space for certificates; exit 1"] } }\n')
    assert "no space for certificates" in terminal.run("docker/up -f full.yaml", status=1)


def test_the_cluster_of_the_readme_drops_tls_and_gains_passwords_but_never_loses_them(terminal: Terminal, tmp_path: Path) -> None:
    terminal.run("".join(blocks("README.md")[:2]))
    steps = terminal.run("docker/up -f docker/compose.plaintext.yaml").partition("Next steps, in this order:\n")[2].splitlines()
    assert terminal.run("\n".join(steps[:4])).splitlines().count("first order") == 2
    assert "3 brokers" in terminal.run("kcat -b 127.0.0.1:9093 -L")
    assert console(9095, "topics").ok

    [secure] = [block for block in blocks("docs/operate/security.md") if "compose.secure.yaml" in block]
    terminal.run(secure)
    run_example(terminal, "python", tmp_path / "python", secure=True)
    assert published_ports() == {f"127.0.0.1:{port}" for port in (9093, 9103, 9113, 9096, 9106, 9116)}
    assert re.fullmatch(r"[0-9a-f]{32}\n", terminal.run(quoted_commands("docs/operate/security.md", "docker exec")[0]))
    assert "add -f docker/compose.secure.yaml" in terminal.run("docker/up", status=1)
    assert "first order" in terminal.run("martlet consume orders").splitlines()

    terminal.run("docker/down --remove")
    assert docker("volume", "ls", "--quiet", "--filter", "name=martlet_") == ""
    assert "start it with docker/up" in terminal.run("martlet topics list", status=1)


@pytest.mark.usefixtures("certs_image")
def test_the_compose_cluster_keeps_a_group_going_when_its_coordinator_is_killed(scratch: Path) -> None:
    (scratch / "env").write_text(f"MARTLET_IMAGE={IMAGE}\nMARTLET_FEATURE_LEVEL_MAX=19\n")
    compose = ["compose", "--env-file", str(scratch / "env"), "--file", str(ROOT / "docker/compose.yaml")]
    assert len(re.findall(r'^ {6}MARTLET_FEATURE_LEVEL_MAX: "19"', docker(*compose, "config"), re.MULTILINE)) == 3
    (scratch / "env").write_text(f"MARTLET_IMAGE={IMAGE}\n")
    nodes = {
        node: {"bootstrap.servers": f"127.0.0.1:{port}", "security.protocol": "SSL", "ssl.ca.location": str(scratch / "ca.pem")}
        for node, port in {1: 9093, 2: 9103, 3: 9113}.items()
    }
    read: list[int] = []
    assignments: list[list[TopicPartition]] = []

    def has_committed(count: int) -> bool:
        read.extend(int(message.value()) for message in consumer.consume(100, 0.2) if not message.error())
        try:
            return len(read) >= count and not any(partition.error for partition in consumer.commit(asynchronous=False))
        except KafkaException as error:
            print(f"the commit is retried: {error}")
            return False

    with contextlib.ExitStack() as stack:
        stack.callback(docker, *compose, "down", "--volumes", "--timeout", "0")
        stack.callback(lambda: print(docker(*compose, "logs", "--tail", "40")))
        docker(*compose, "up", "--no-build", "--pull", "never", "--wait", "--wait-timeout", DEADLINE)
        docker(*compose, "cp", "martlet-1:/etc/martlet/tls/ca.pem", scratch)
        docker(*compose, "exec", "-T", "martlet-1", "martlet", "topics", "create", "orders", "--partitions", "6")
        for port in (9096, 9106, 9116):
            assert "AVRO" in requests.get(f"https://127.0.0.1:{port}/schemas/types", verify=str(scratch / "ca.pem"), timeout=DEADLINE).json()
        consumer = Consumer({**nodes[1], "group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False})
        stack.callback(consumer.close)
        consumer.subscribe(["orders"], on_assign=lambda _, partitions: assignments.append(partitions))
        for index, settings in enumerate(nodes.values()):
            produce(settings, range(30 * index, 30 * index + 30))
        until("the group commits", lambda: has_committed(90))

        admin = AdminClient(nodes[1])
        coordinator = admin.describe_consumer_groups(["billing"], request_timeout=DEADLINE)["billing"].result().coordinator.id
        before = len(assignments)
        docker(*compose, "kill", f"martlet-{coordinator}")
        produce(nodes[coordinator % 3 + 1], range(90, 120))
        until("the group commits at its new coordinator", lambda: has_committed(120))

        docker("start", f"martlet-martlet-{coordinator}-1")
        produce(nodes[coordinator], range(120, 150))
        until("the group commits after the restart", lambda: has_committed(150))
        assert sorted(read) == list(range(150)) and len(assignments) == before
        assert sum(partition.offset for partition in consumer.committed(assignments[-1], DEADLINE)) == 150


@pytest.mark.usefixtures("certs_image")
def test_the_secured_compose_cluster_with_every_feature_opens_only_its_probes(scratch: Path) -> None:
    """HAProxy, Prometheus and Grafana have no image here, so only their networks and mounts are checked."""
    containers.import_seaweedfs(scratch, "test")
    (scratch / "env").write_text(f"MARTLET_IMAGE={IMAGE}\nSEAWEEDFS_VERSION=test\n")
    files = [f"--file={ROOT}/docker/compose{part}.yaml" for part in ("", ".secure", ".seaweedfs", ".haproxy", ".console")]
    compose = ["compose", "--env-file", scratch / "env", *files]
    inside = [*compose, "exec", "-T", "martlet-1"]

    def address(service: str, network: str) -> str:
        return json.loads(docker("inspect", f"martlet-{service}-1"))[0]["NetworkSettings"]["Networks"][f"martlet_{network}"]["IPAddress"]

    def reaches(network: str, host: str, port: int) -> bool:
        return succeeds("run", "--rm", "--no-healthcheck", f"--network=martlet_{network}", IMAGE, "nc", "-z", "-w", "2", host, str(port))

    try:
        docker(*compose, "up", "--no-build", "--pull", "never", "--wait", "--wait-timeout", DEADLINE, "seaweedfs", "martlet-1", "martlet-2", "martlet-3")
        docker(*compose, "cp", "martlet-1:/etc/martlet/tls/ca.pem", scratch)
        password, token = (docker(*inside, "cat", f"/etc/martlet/tls/admin.{name}") for name in ("password", "token"))
        host = SecuredNode("127.0.0.1", str(scratch / "ca.pem"), password, token)
        host.fill(9093, 9096, "--config=remote.storage.enable=true", f"--config=seaweedmq.topic=shop/{TOPIC}")
        host.administer(9093, "archive", "flush")
        assert TOPIC in docker(*inside, "martlet", "archive", "list")
        assert published_ports() == {f"127.0.0.1:{port + step}" for port in (9093, 9095, 9096) for step in (0, 10, 20)}
        host.check_client_port(9093)
        host.check_registry_port(9096)
        host.check_admin_port(9095)

        # What an application's container can reach.
        tables = [line.split() for line in docker(*inside, "cat", "/proc/net/tcp", "/proc/net/tcp6").splitlines()]
        listening = {int(row[1].partition(":")[2], 16) for row in tables if row[3] == "0A" and not row[1].partition(":")[0].strip("0")}
        assert listening == {8081, 9092, 9093, 9094, 9095, 9096}
        node = dataclasses.replace(host, host=address("martlet-1", "default"))
        node.check_peer_port(9094)
        with socket.create_connection((node.host, 9096), DEADLINE) as balanced, contextlib.suppress(ConnectionResetError):
            balanced.sendall(b"PROXY TCP4 127.0.0.1 127.0.0.1 1 9096\r\n")
            assert balanced.recv(1) == b"", "only HAProxy may name a client's address"
        application = ["run", "--rm", "--no-healthcheck", "--network=martlet_default", f"--volume={scratch}/ca.pem:/ca.pem:ro"]
        consume = [IMAGE, "consume", TOPIC, "--bootstrap=martlet-1:9092", "--tls-ca=/ca.pem", "--timeout=5"]
        assert "requires authentication" in docker(*application, *consume, status=1)
        login = [f"--env=MARTLET_USER={DENIED[0]}", f"--env=MARTLET_PASSWORD={DENIED[1]}"]
        assert "AUTHORIZATION_FAILED" in docker(*application, *login, *consume, status=1)
        store = address("seaweedfs", "store")
        assert reaches("store", store, 8888) and not reaches("default", "seaweedfs", 8888)
        assert not [port for port in (8080, 8333, 8888, 9333, 17777, 18888) if reaches("default", store, port)]
        assert "martlet-secret" not in docker(*inside, "cat", "/etc/martlet/store/credentials")

        services = json.loads(docker(*compose, "--profile=observe", "config", "--format=json"))["services"]
        assert [list(services[name]["networks"]) for name in ("prometheus", "grafana", "haproxy")] == [["monitoring"], ["monitoring"], ["balancer"]]
        scraper = ["run", "--rm", "--no-healthcheck", "--user=65534", "--volume=martlet_prometheus-token:/etc/martlet:ro", IMAGE]
        [job] = yaml.safe_load((ROOT / "docker/prometheus.secure.yaml").read_text())["scrape_configs"]
        assert docker(*scraper, "cat", job["authorization"]["credentials_file"]) == token
    finally:
        print(docker(*compose, "logs", "--tail", "40"))
        docker(*compose, "down", "--volumes", "--timeout", "0")


def test_the_manuals_commands_for_seaweedmq_work_after_the_readme(scratch: Path, terminal: Terminal) -> None:
    containers.import_seaweedfs(scratch, "test")
    start, *commands = "".join(runnable("docs/operate/seaweedmq.md")).splitlines()
    printed = terminal.run("\n".join([start, *blocks("README.md")[0].splitlines()[1:], blocks("README.md")[1].rstrip(), *commands]))
    assert "0000-2520" in printed, "the directory of the partition's files"
    assert "imported first invoice" in printed
    log = docker("compose", "--project-name", "martlet", "logs", "seaweedfs")
    assert log.index("Start Seaweed Filer") < log.index("broker initialized"), "a broker that starts first may never find the filer"


def test_a_mounted_file_another_admin_port_and_any_user_leave_the_node_healthy_and_reachable(scratch: Path) -> None:
    (scratch / "mine.yaml").write_text("num.partitions: 2\n")
    (scratch / "mine.yaml").chmod(0o644)
    options = ["--user=4711:4711", "--read-only", "--cap-drop=ALL", "--publish=127.0.0.1:9092:9092", f"--volume={scratch}/mine.yaml:/etc/martlet/martlet.yaml"]
    with running(*options, IMAGE, "serve", "--admin-listen", "127.0.0.1:7000") as name:
        produce({"bootstrap.servers": "127.0.0.1:9092"}, range(1))
        assert "PartitionCount: 2" in docker("exec", name, "kafka-topics", "--bootstrap-server", "localhost:9092", "--describe")


def test_the_health_check_reads_the_secret_flags_that_the_process_list_hides() -> None:
    jaas = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="s3cret";'
    flags = ["--listen=SASL_PLAINTEXT://0.0.0.0:9092", "--set=sasl.enabled.mechanisms=PLAIN", "--admin-listen=127.0.0.1:7000"]
    with running(IMAGE, "serve", *flags, f"--set=listener.name.sasl_plaintext.plain.sasl.jaas.config={jaas}") as name:
        docker("exec", name, "martlet", "health")
        assert "jaas.config=***" in docker("exec", name, "cat", "/proc/1/cmdline")


def test_the_health_checks_and_the_volume_of_kafkas_images_work() -> None:
    checks = """
        nc -z localhost 9092; timeout 60 nc -vz -w 60 localhost 9092; bash -c 'echo >/dev/tcp/localhost/9092'
        cub kafka-ready -b localhost:9092 1 60
        for name in topics broker-api-versions cluster configs consumer-groups console-producer console-consumer; do
            kafka-$name --version | grep Martlet
            ls -L {/usr,,/opt/kafka,/opt/bitnami/kafka}/bin/kafka-$name{,.sh}
        done
        /opt/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092 --list
        test -f /tmp/kraft-combined-logs/identity
    """
    with running("--volume=/tmp/kraft-combined-logs", "--user=1000", IMAGE) as name:
        docker("exec", name, "sh", "-exc", checks)
        assert not succeeds("exec", name, "sh", "-c", "nc -z localhost 9")
        assert "KAFKA_CLIENT_USERS" in docker("exec", name, "kafka-storage", "format", "--add-scram", "x", status=1)


def test_no_program_of_the_image_hides_a_command() -> None:
    commands = re.findall(r"^  ([a-z][a-z-]+)", docker("run", "--rm", IMAGE, "--help").partition("SUBCOMMANDS:")[2], re.MULTILINE)
    assert "groups" in commands
    script = 'for command; do /entrypoint.sh "$command" --help | grep "martlet $command"; done'
    docker("run", "--rm", IMAGE, "sh", "-exc", script, "sh", *commands)


@pytest.mark.parametrize("kraft", [False, True], ids=["zookeeper", "kraft"])
def test_the_stock_module_of_testcontainers_starts_the_image(kraft: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in {"RYUK_DISABLED": "true", "HOST_OVERRIDE": "127.0.0.1", "CONNECTION_MODE": "docker_host"}.items():
        monkeypatch.setenv(f"TESTCONTAINERS_{name}", value)
    # It reads the variables when it is imported.
    from testcontainers.community.kafka import KafkaContainer

    kafka = KafkaContainer(IMAGE).with_kraft() if kraft else KafkaContainer(IMAGE)
    try:
        kafka.start(timeout=DEADLINE)
        produce({"bootstrap.servers": kafka.get_bootstrap_server()}, range(1))
    finally:
        kafka.stop()


STARTS = {
    "java": "/etc/kafka/docker/run",
    "go": """
        cd /etc/confluent/docker; . ./bash-config; sed -i /ZOOKEEPER/d configure; : >ensure
        echo 'kafka-storage format --ignore-formatted -t "$(kafka-storage random-uuid)" -c /etc/kafka/kafka.properties' >>configure
        ./configure; cd -; /etc/confluent/docker/launch""",
    "bitnami": "/opt/bitnami/scripts/kafka/entrypoint.sh /opt/bitnami/scripts/kafka/run.sh",
}


@pytest.mark.parametrize("start", STARTS)
def test_the_start_scripts_of_kafkas_images_log_the_line_that_testcontainers_awaits(start: str) -> None:
    script = f"""
        export KAFKA_LISTENERS=PLAINTEXT://:9092,BROKER://:9093,CONTROLLER://:9094 KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
        export KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT KAFKA_INTER_BROKER_LISTENER_NAME=BROKER
        export KAFKA_NODE_ID=1 KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9094 KAFKA_LOG_FLUSH_INTERVAL_MESSAGES={2**63 - 1}
        export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://127.0.0.1:19092,BROKER://$(hostname):9093 KAFKA_LOG4J_ROOT_LOGLEVEL=WARN
        {STARTS[start]}"""
    with running("--publish=127.0.0.1:19092:9092", IMAGE, "sh", "-ec", script) as name:
        until("the line is logged", lambda: "Transitioning from RECOVERY to RUNNING" in docker("logs", name))
        produce({"bootstrap.servers": "127.0.0.1:19092"}, range(1))
