"""By confluent-kafka (librdkafka)."""

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

from transformers.base import Transformer


class ConfluentTransformer(Transformer):
    errors = KafkaException
    consumer: Consumer | None = None

    def open(self):
        o = self.options
        at = {"bootstrap.servers": o["bootstrap"], "reconnect.backoff.max.ms": 500, "log_level": 0}
        self.producer = Producer({**at, "transactional.id": o["id"], "linger.ms": 1})
        self.producer.init_transactions()
        group = {"group.id": o["group"], "group.protocol": o.get("protocol", "classic")}
        self.consumer = Consumer({**at, **group, "enable.auto.commit": False, "auto.offset.reset": "earliest"})
        self.consumer.subscribe([o["source"]])

    def take(self):
        taken = self.consumer.consume(self.batch, 0.1)
        return [(m.partition(), m.offset(), m.value()) for m in taken if not m.error()]

    def put(self, values, offsets):
        self.producer.begin_transaction()
        for value in values:
            self.producer.produce(self.options["sink"], value)
        asked = [TopicPartition(self.options["source"], partition, offset) for partition, offset in offsets.items()]
        self.producer.send_offsets_to_transaction(asked, self.consumer.consumer_group_metadata())
        self.producer.commit_transaction()

    def close(self):
        if self.consumer:
            self.consumer.close()
        self.consumer = None


if __name__ == "__main__":
    ConfluentTransformer.main()
