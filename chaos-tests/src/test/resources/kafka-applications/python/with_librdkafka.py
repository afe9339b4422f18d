"""Prints what an application of confluent-kafka, and so of librdkafka, sees."""
import os
from contextlib import closing

from common import BINARY, CODECS, RECORDS, SERVERS, START, TOPIC, attempt, show, show_received
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

PROTOCOL = os.environ["GROUP_PROTOCOL"]


def new_producer(settings):
    return Producer({"bootstrap.servers": SERVERS, "enable.idempotence": True, **settings})


def subscribe(group, settings={}, topic=TOPIC):
    consumer = Consumer({"bootstrap.servers": SERVERS, "group.id": f"{TOPIC}.{group}", "auto.offset.reset": "earliest",
                         "enable.auto.commit": False, "check.crcs": True, "group.protocol": PROTOCOL, **settings})
    consumer.subscribe([topic])
    return closing(consumer)


def checked(records):
    for record in records:
        if record.error():
            raise KafkaException(record.error())
    return records


def send(producer, partition, records, time=START):
    sent = []
    for index, (key, value, headers) in enumerate(records):
        producer.produce(TOPIC, value, key, partition, lambda _, record: sent.append(record),
                         timestamp=time + index, headers=headers)
    producer.flush()
    return checked(sent)[-1].offset()


def poll(consumer, count):
    return [checked([consumer.poll()])[0] for _ in range(count)]


def error_name(error):
    return error.args[0].name()


def consume_with_new_protocol():
    with subscribe("new", {"group.protocol": "consumer"}) as consumer:
        poll(consumer, 1)


for index, codec in enumerate(CODECS):
    producer = new_producer({"compression.type": codec, "linger.ms": 60_000})
    show(f"last offset sent with {codec}", send(producer, 0, RECORDS, START + 3 * index))

with subscribe("resume") as consumer:
    show_received((r.offset(), r.timestamp()[1], r.key(), r.value(), r.headers()) for r in poll(consumer, 15))
    consumer.commit(asynchronous=False)
    consumer.commit(offsets=[TopicPartition(TOPIC, 0, 4, "inside a batch")], asynchronous=False)
with subscribe("resume") as consumer:
    show("resumed at", poll(consumer, 11)[0].offset())
    show("commit metadata", consumer.committed([TopicPartition(TOPIC, 0)])[0].metadata)
    show("watermarks", consumer.get_watermark_offsets(TopicPartition(TOPIC, 0)))
    show("offset by time", consumer.offsets_for_times([TopicPartition(TOPIC, 0, START + 7)])[0].offset)
    consumer.seek(TopicPartition(TOPIC, 0, 1000))
    show("reset from beyond the end to", poll(consumer, 1)[0].offset())

for assignor, remote_assignor in [("range", "range"), ("cooperative-sticky", "uniform")]:
    settings = {"partition.assignment.strategy": assignor, "heartbeat.interval.ms": 200, "session.timeout.ms": 300_000}
    if PROTOCOL == "consumer":
        settings = {"group.remote.assignor": remote_assignor}
    with subscribe(assignor, settings) as staying:
        poll(staying, 1)
        partitions = len(staying.assignment())
        with subscribe(assignor, settings) as leaving:
            while not (staying.assignment() and leaving.assignment()):
                checked(staying.consume(100, 0.05) + leaving.consume(100, 0.05))
            show(f"{assignor} partitions of two members",
                 sorted(each.partition for each in staying.assignment() + leaving.assignment()))
        while len(staying.assignment()) < partitions:
            checked(staying.consume(100, 0.05))
        show(f"{assignor} partitions after one left", len(staying.assignment()))

with subscribe("foreign", {"max.partition.fetch.bytes": 1}, "foreign") as consumer:
    show("foreign messages", [record.value().decode() for record in poll(consumer, 2)])

producer = new_producer({"message.max.bytes": 10 << 20})
attempt("oversized record", lambda: send(producer, 1, [(None, bytes(6 << 20), [])]), error_name)
attempt("send after an error", lambda: send(producer, 1, [(None, BINARY, [])]), error_name)
attempt("transactions", lambda: new_producer({"transactional.id": TOPIC}).init_transactions(60), error_name)
attempt("group.protocol=consumer", consume_with_new_protocol, error_name)
