"""Each client library's way to speak TLS: a record in and out again."""

import pathlib
import subprocess
import uuid

from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient
from kafka.admin import KafkaAdminClient
from kafka.errors import KafkaError

from adapters.base import ClientError
from adapters.goprogram import line, program, run
from adapters.java import Java, Java26
from harness import roundtrip
from harness.certificates import Certificates
from harness.records import Record


def librdkafka(certificates: Certificates, client: str | None) -> dict[str, str]:
    """Its settings, which kcat shares."""
    settings = {"security.protocol": "SSL", "ssl.ca.location": certificates.ca}
    if client:
        settings |= {"ssl.certificate.location": certificates.certificate(client), "ssl.key.location": certificates.key(client)}
    return settings


def kafka_python_settings(certificates: Certificates, client: str | None) -> dict[str, str]:
    settings = {"security_protocol": "SSL", "ssl_cafile": certificates.ca}
    if client:
        settings |= {"ssl_certfile": certificates.certificate(client), "ssl_keyfile": certificates.key(client)}
    return settings


def java_settings(certificates: Certificates, client: str | None) -> dict[str, str]:
    """PEM as it is, which this client takes since 2.7."""
    settings = {"security.protocol": "SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": certificates.ca}
    if client:
        store = certificates.directory / f"{client}-{uuid.uuid4().hex}-store.pem"
        store.write_text("".join(pathlib.Path(made(client)).read_text() for made in (certificates.key, certificates.certificate)))
        settings |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": str(store)}
    return settings


def former_java_settings(certificates: Certificates, client: str | None) -> dict[str, str]:
    """The same in stores of Java's own, as docs/operate/security.md says how to make them."""
    trust = certificates.directory / f"{uuid.uuid4().hex}.p12"
    command = ["keytool", "-importcert", "-noprompt", "-alias", "martlet", "-file", certificates.ca, "-keystore", str(trust), "-storepass", "changeit"]
    subprocess.run(command, check=True, capture_output=True, timeout=60)
    settings = {"security.protocol": "SSL", "ssl.truststore.location": str(trust), "ssl.truststore.password": "changeit"}
    if client:
        own = str(trust.with_suffix(".own.p12"))
        made = ["-in", certificates.certificate(client), "-inkey", certificates.key(client)]
        subprocess.run(["openssl", "pkcs12", "-export", *made, "-out", own, "-passout", "pass:changeit"], check=True, timeout=20)
        settings |= {"ssl.keystore.type": "PKCS12", "ssl.keystore.location": own, "ssl.keystore.password": "changeit"}
    return settings


def sarama_flags(certificates: Certificates, client: str | None) -> list[str]:
    """Of our program around it."""
    flags = ["-ca", certificates.ca]
    if client:
        flags += ["-certificate", certificates.certificate(client), "-key", certificates.key(client)]
    return flags


def confluent(bootstrap: str, topic: str, value: bytes, certificates: Certificates, client: str | None) -> bytes:
    return roundtrip.confluent({"bootstrap.servers": bootstrap, **librdkafka(certificates, client)}, topic, value)


def kcat(bootstrap: str, topic: str, value: bytes, certificates: Certificates, client: str | None) -> bytes:
    return roundtrip.kcat(librdkafka(certificates, client), bootstrap, topic, value)


def kafka_python(bootstrap: str, topic: str, value: bytes, certificates: Certificates, client: str | None) -> bytes:
    return roundtrip.kafka_python({"bootstrap_servers": bootstrap, **kafka_python_settings(certificates, client)}, topic, value)


def aiokafka(bootstrap: str, topic: str, value: bytes, certificates: Certificates, client: str | None) -> bytes:
    settings = {"bootstrap_servers": bootstrap, "security_protocol": "SSL", "ssl_context": certificates.context(client)}
    return roundtrip.aiokafka(settings, topic, value)


def sarama(bootstrap: str, topic: str, value: bytes, certificates: Certificates, client: str | None) -> bytes:
    return roundtrip.sarama(["-brokers", bootstrap, *sarama_flags(certificates, client)], topic, value)


def java(bootstrap: str, topic: str, value: bytes, certificates: Certificates, client: str | None) -> bytes:
    return roundtrip.java(Java, java_settings(certificates, client), bootstrap, topic, value)


def java_2_6(bootstrap: str, topic: str, value: bytes, certificates: Certificates, client: str | None) -> bytes:
    return roundtrip.java(Java26, former_java_settings(certificates, client), bootstrap, topic, value)


CLIENTS = [confluent, kcat, kafka_python, aiokafka, sarama, java, java_2_6]


def ask_confluent(bootstrap: str, certificates: Certificates, client: str | None) -> None:
    AdminClient({"bootstrap.servers": bootstrap, "log_level": 0, **librdkafka(certificates, client)}).list_topics(timeout=2)


def ask_kafka_python(bootstrap: str, certificates: Certificates, client: str | None) -> None:
    settings = kafka_python_settings(certificates, client)
    KafkaAdminClient(bootstrap_servers=bootstrap, request_timeout_ms=2000, bootstrap_timeout_ms=2000, **settings).close()


def ask_sarama(bootstrap: str, certificates: Certificates, client: str | None) -> None:
    run([program("sarama-client"), "produce", "-brokers", bootstrap, "-topic", "t", *sarama_flags(certificates, client)], line(0, Record(b"x")) + "\n")


def ask_java(bootstrap: str, certificates: Certificates, client: str | None) -> None:
    asking = Java(bootstrap)
    asking.settings = java_settings(certificates, client) | {"default.api.timeout.ms": "3000", "request.timeout.ms": "2000"}
    asking.topics()


QUESTIONS = [(ask_confluent, KafkaException), (ask_kafka_python, KafkaError), (ask_sarama, ClientError), (ask_java, ClientError)]
"""How to find out soon that a connection does not come about, and what the library raises then."""
