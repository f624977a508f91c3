"""What the libraries offer to look at groups and to change their offsets, each behind the same few operations."""

import abc
import contextlib

from aiokafka import AIOKafkaConsumer
from aiokafka.structs import OffsetAndMetadata as AioOffset
from aiokafka.structs import TopicPartition as AioPartition
from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, KafkaException, TopicPartition
from confluent_kafka.admin import AdminClient
from kafka import KafkaAdminClient, KafkaConsumer
from kafka import TopicPartition as KpPartition
from kafka.errors import KafkaError as KpError
from kafka.structs import OffsetAndMetadata as KpOffset

from adapters.aio import administer, complete
from adapters.base import ClientError
from adapters.confluent import raised as confluent_raised
from adapters.goprogram import program, run
from adapters.java import JavaCalls
from harness.waiting import DEADLINE


class Groups(abc.ABC):
    """A library's operations on groups. One that it has not is not overridden."""

    name: str
    metadata = True  # whether it can commit metadata of the caller's choice
    reads_metadata = True  # whether it gives back what metadata stands with an offset

    def __init__(self, bootstrap: str):
        self.bootstrap = bootstrap

    @abc.abstractmethod
    def commit(self, group: str, topic: str, offsets: dict[int, int], metadata: str = "") -> None:
        """Commits as a consumer without membership."""

    @abc.abstractmethod
    def committed(self, group: str, topic: str, partitions: list[int]) -> dict[int, tuple[int, str]]:
        """Committed offsets and metadata; -1 and "" where there is none. "" always if it cannot read metadata."""

    @abc.abstractmethod
    def groups(self) -> set[str]:
        """All groups' names."""

    @abc.abstractmethod
    def describe(self, group: str) -> tuple[str, int]:
        """The group's state, in lower case without separators, and how many members it has."""

    def delete(self, group: str) -> None:
        raise NotImplementedError

    def alter(self, group: str, topic: str, offsets: dict[int, int]) -> None:
        raise NotImplementedError

    def delete_offsets(self, group: str, topic: str, partitions: list[int]) -> None:
        raise NotImplementedError

    @classmethod
    def supports(cls, operation: str) -> bool:
        return getattr(cls, operation) is not getattr(Groups, operation)


class ConfluentGroups(Groups):
    name = "confluent"
    # It takes librdkafka's metadata, which has a length, for a C string and reads on behind its end, unless a NUL was
    # committed with it: sometimes more characters come back, sometimes no string at all.
    reads_metadata = False

    def __init__(self, bootstrap):
        super().__init__(bootstrap)
        self.admin = AdminClient({"bootstrap.servers": bootstrap, "log_level": 0})

    @contextlib.contextmanager
    def consumer(self, group):
        made = Consumer({"bootstrap.servers": self.bootstrap, "group.id": group, "enable.auto.commit": False, "log_level": 0})
        try:
            yield made
        except KafkaException as e:
            raise confluent_raised(e.args[0]) from None
        finally:
            made.close()

    @staticmethod
    def result(futures: dict):
        try:
            return next(iter(futures.values())).result(DEADLINE)
        except KafkaException as e:
            raise confluent_raised(e.args[0]) from None

    def commit(self, group, topic, offsets, metadata=""):
        with self.consumer(group) as consumer:
            asked = [TopicPartition(topic, p, o, metadata) for p, o in offsets.items()]
            for answer in consumer.commit(offsets=asked, asynchronous=False):
                if answer.error:
                    raise confluent_raised(answer.error)

    def committed(self, group, topic, partitions):
        with self.consumer(group) as consumer:
            found = consumer.committed([TopicPartition(topic, p) for p in partitions], timeout=DEADLINE)
            return {p.partition: (max(p.offset, -1), "") for p in found}

    def groups(self):
        return {g.group_id for g in self.admin.list_consumer_groups().result(DEADLINE).valid}

    def describe(self, group):
        found = self.result(self.admin.describe_consumer_groups([group]))
        return found.state.name.lower().replace("_", ""), len(found.members)

    def delete(self, group):
        self.result(self.admin.delete_consumer_groups([group]))

    def alter(self, group, topic, offsets):
        asked = ConsumerGroupTopicPartitions(group, [TopicPartition(topic, p, o) for p, o in offsets.items()])
        for answer in self.result(self.admin.alter_consumer_group_offsets([asked])).topic_partitions:
            if answer.error:
                raise confluent_raised(answer.error)


class KafkaPythonGroups(Groups):
    name = "kafka-python"

    @contextlib.contextmanager
    def using(self, client):
        try:
            yield client
        except KpError as e:
            raise ClientError(f"{type(e).__name__}: {e}", getattr(e, "errno", None)) from e
        finally:
            client.close()

    def admin(self):
        return self.using(KafkaAdminClient(bootstrap_servers=[self.bootstrap]))

    def consumer(self, group):
        return self.using(KafkaConsumer(bootstrap_servers=[self.bootstrap], group_id=group, enable_auto_commit=False))

    def commit(self, group, topic, offsets, metadata=""):
        with self.consumer(group) as consumer:
            consumer.assign([KpPartition(topic, p) for p in offsets])
            consumer.commit({KpPartition(topic, p): KpOffset(o, metadata, -1) for p, o in offsets.items()})

    def committed(self, group, topic, partitions):
        with self.admin() as admin:
            found = admin.list_group_offsets({group: [KpPartition(topic, p) for p in partitions]})[group]
            return {p.partition: (o.offset, o.metadata or "") for p, o in found.items()}

    def groups(self):
        with self.admin() as admin:
            return {g["group_id"] for g in admin.list_groups()}

    def describe(self, group):
        with self.admin() as admin:
            found = admin.describe_groups([group])[group]
            if found["error"]:
                raise ClientError(found["error"])
            return found["group_state"].lower(), len(found["members"])

    @staticmethod
    def check(result) -> None:
        for outcome in result.values():
            if outcome.errno:
                raise ClientError(outcome.__name__, outcome.errno)

    def delete(self, group):
        with self.admin() as admin:
            outcome = admin.delete_groups([group])[group]
            if outcome != "OK":
                import kafka.errors

                raise ClientError(outcome, getattr(kafka.errors, outcome).errno)

    def alter(self, group, topic, offsets):
        with self.admin() as admin:
            self.check(admin.alter_group_offsets(group, {KpPartition(topic, p): KpOffset(o, "", -1) for p, o in offsets.items()}))

    def delete_offsets(self, group, topic, partitions):
        with self.admin() as admin:
            self.check(admin.delete_group_offsets(group, [KpPartition(topic, p) for p in partitions]))


class AioGroups(Groups):
    name = "aiokafka"

    def commit(self, group, topic, offsets, metadata=""):
        async def work():
            consumer = AIOKafkaConsumer(bootstrap_servers=self.bootstrap, group_id=group, enable_auto_commit=False)
            await consumer.start()
            try:
                consumer.assign([AioPartition(topic, p) for p in offsets])
                await consumer.commit({AioPartition(topic, p): AioOffset(o, metadata) for p, o in offsets.items()})
            finally:
                await consumer.stop()

        complete(work())

    def _admin(self, work):
        return complete(administer(self.bootstrap, work))

    def committed(self, group, topic, partitions):
        found = self._admin(lambda a: a.list_consumer_group_offsets(group, partitions=[AioPartition(topic, p) for p in partitions]))
        return {p.partition: (o.offset, o.metadata or "") for p, o in found.items()}

    def groups(self):
        return {g[0] for g in self._admin(lambda a: a.list_consumer_groups())}

    def describe(self, group):
        found = self._admin(lambda a: a.describe_consumer_groups([group]))[0].groups[0]
        error, _, state, _, _, members = found[:6]
        if error:
            raise ClientError("describe", error)
        return state.lower(), len(members)


class SaramaGroups(Groups):
    name = "sarama"
    metadata = False

    def _run(self, command, **flags):
        arguments = [program("sarama-client"), command, "-brokers", self.bootstrap]
        return run(arguments + [f"-{k}={v}" for k, v in flags.items()])[0]

    def commit(self, group, topic, offsets, metadata=""):
        for p, o in offsets.items():
            self._run("commit-offset", group=group, topic=topic, partition=p, offset=o)

    def committed(self, group, topic, partitions):
        found = {p: self._run("group-offsets", group=group, topic=topic, partition=p) for p in partitions}
        return {p: (x["offset"], x["metadata"]) for p, x in found.items()}

    def groups(self):
        return set(self._run("list-groups"))

    def describe(self, group):
        found = self._run("describe-group", group=group)
        return found["state"].lower(), len(found["members"])

    def delete(self, group):
        self._run("delete-group", group=group)


class JavaGroups(JavaCalls, Groups):
    name = "java"

    def commit(self, group, topic, offsets, metadata=""):
        self.call("commit", group=group, topic=topic, offsets=offsets, metadata=metadata)

    def committed(self, group, topic, partitions):
        found = self.call("committed", group=group, topic=topic)
        return {p: tuple(found.get(str(p)) or (-1, "")) for p in partitions}

    def groups(self):
        return set(self.call("groups"))

    def describe(self, group):
        found = self.call("describe-group", group=group)
        return found["state"].lower(), len(found["members"])

    def delete(self, group):
        self.call("delete-group", group=group)

    def alter(self, group, topic, offsets):
        self.call("alter-offsets", group=group, topic=topic, offsets=offsets)

    def delete_offsets(self, group, topic, partitions):
        self.call("delete-offsets", group=group, topic=topic, partitions=partitions)


class Java26Groups(JavaGroups):
    name = "java-2.6"


ALL: list[type[Groups]] = [ConfluentGroups, KafkaPythonGroups, AioGroups, SaramaGroups, JavaGroups, Java26Groups]
