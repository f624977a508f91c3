"""Apache Kafka's own Java client."""

from adapters.base import Client, ClientError, Setting
from adapters.goprogram import ACKS, decoded, encoded
from harness.jvm import machine
from harness.records import Record
from harness.waiting import DEADLINE


class JavaCalls:
    """Calls of one release of the client to one cluster."""

    name: str
    bootstrap: str
    settings: dict[str, str] = {}
    """The library's own, for every call."""

    def call(self, call: str, timeout: float = DEADLINE, settings: dict | None = None, **options):
        """The result of a call; `options` are those of java/Calls.java and java/AdminCalls.java."""
        answer = machine(self.name).call(call, timeout + 5, bootstrap=self.bootstrap, settings={**self.settings, **(settings or {})}, **options)
        if "error" in answer:
            raise ClientError(answer["error"], answer.get("code"))
        return answer["result"]


def sent(r: Record) -> dict:
    """A record as the program takes it."""
    headers = [{"key": k, "value": encoded(v)} for k, v in r.headers]
    return {"key": encoded(r.key), "value": encoded(r.value), "headers": headers, "timestamp": r.timestamp}


def read(x: dict) -> Record:
    """A record as the program tells it."""
    headers = tuple((h["key"], decoded(h["value"])) for h in x["headers"])
    kind = {"CreateTime": "create", "LogAppendTime": "append"}.get(x["timestamp_type"])
    return Record(decoded(x["value"]), decoded(x["key"]), headers, x["timestamp"], x["partition"], x["offset"], kind)


class JavaClient(JavaCalls, Client):
    """What both releases do alike."""

    codecs = ("none", "gzip", "snappy", "lz4", "zstd")
    features = frozenset(
        "headers null-headers binary-headers null-value empty binary timestamps null-vs-empty timestamps-read acks-0 idempotence "
        "offsets limit-size timestamp-type".split()
    )

    def produce(self, topic, partition, records, *, codec="none", acks="all", idempotent=False, timeout=DEADLINE):
        settings = {
            "compression.type": codec,
            "acks": ACKS[acks],
            "enable.idempotence": str(idempotent).lower(),
            "max.block.ms": int(timeout * 1000),
            "request.timeout.ms": int(timeout * 500),
            "delivery.timeout.ms": int(timeout * 1000),
        }
        answers = self.call("produce", 2 * timeout, settings, topic=topic, partition=partition, records=[sent(r) for r in records])
        return [ClientError(x["error"], x.get("code")) if "error" in x else (x["partition"], x["offset"]) for x in answers]

    def consume(self, topic, partition, offset, count, timeout=DEADLINE):
        options = {"topic": topic, "partition": partition, "offset": offset, "count": count, "timeout_ms": int(timeout * 1000)}
        return [read(x) for x in self.call("consume", timeout, **options)]

    def replay(self, topic, partition):
        return [read(x) for x in self.call("replay", topic=topic, partition=partition, timeout_ms=DEADLINE * 1000)]

    def watermarks(self, topic, partition):
        low, high = self.call("watermarks", topic=topic, partition=partition)
        return low, high

    def offset_for_time(self, topic, partition, timestamp):
        return self.call("offset-for-time", topic=topic, partition=partition, timestamp=timestamp)

    def topics(self):
        return self.call("topics")

    def create_topic(self, name, partitions, configs=None):
        self.call("create-topic", topic=name, count=partitions, configs=configs)

    def delete_topic(self, name):
        self.call("delete-topic", topic=name)

    def describe_topic(self, name):
        return sorted(int(p) for p in self.call("describe-topic", topic=name))

    def create_partitions(self, name, count):
        self.call("create-partitions", topic=name, count=count)

    def describe_configs(self, topic):
        return {k: v["value"] for k, v in self.call("describe-configs", topic=topic).items()}

    def change_configs(self, topic, set_values, delete):
        self.call("change-configs", topic=topic, set=set_values, delete=delete)

    def node_settings(self, node):
        found = self.call("describe-configs", node=node)
        return {k: Setting(v["value"], v["source"], v["read_only"], [(s, x) for s, x in v["synonyms"]]) for k, v in found.items()}

    def change_node_settings(self, node, set_values, delete):
        self.call("change-configs", node=node, set=set_values, delete=delete)

    def delete_records(self, topic, partition, before):
        self.call("delete-records", topic=topic, partition=partition, offset=before)

    def describe_cluster(self):
        return self.call("describe-cluster")["nodes"]


class Java(JavaClient):
    """The current release."""

    name = "java"

    def list_offset(self, topic, partition, which):
        return self.call("list-offsets", topic=topic, partitions=[partition], which=which)[str(partition)]


class Java26(JavaClient):
    """2.6.1: Produce v8, Fetch v11, and no topic ids. It still has AlterConfigs."""

    name = "java-2.6"

    def alter_configs(self, topic, configs):
        self.call("alter-configs", topic=topic, configs=configs)
