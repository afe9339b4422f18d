"""Sends and consumes numbers with confluent-kafka's built-in OIDC login; see KeycloakIT."""
import time
from os import environ

from confluent_kafka import Consumer, KafkaError, Producer

TOPIC, COUNT, INTERVAL = environ["TOPIC"], int(environ["COUNT"]), int(environ["INTERVAL_MILLIS"]) / 1000


def report(label, value):
    print(">", label, value, flush=True)


def on_error(error):
    # Lost connections are expected when the leader is killed.
    if error.fatal() or error.code() == KafkaError._AUTHENTICATION:
        report("failed", error)


def on_delivery(error, message):
    report("failed", error) if error else report("sent", message.value().decode())


SETTINGS = {"bootstrap.servers": environ["SERVERS"], "security.protocol": "SASL_SSL", "ssl.ca.location": environ["CA"],
            "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.method": "oidc", "https.ca.location": environ["CA"],
            "sasl.oauthbearer.token.endpoint.url": environ["TOKEN_ENDPOINT"], "sasl.oauthbearer.client.id": environ["CLIENT"],
            "sasl.oauthbearer.client.secret": environ["CLIENT_SECRET"], "error_cb": on_error}

producer = Producer({**SETTINGS, "enable.idempotence": True})
consumer = Consumer({**SETTINGS, "group.id": TOPIC, "auto.offset.reset": "earliest"})
consumer.subscribe([TOPIC])
start, sent = time.monotonic(), 0
while True:
    if sent < COUNT and time.monotonic() >= start + sent * INTERVAL:
        producer.produce(TOPIC, str(sent), on_delivery=on_delivery)
        sent += 1
    producer.poll(0)
    record = consumer.poll(INTERVAL / 4)
    if record is not None:
        report("failed", record.error()) if record.error() else report("received", record.value().decode())
