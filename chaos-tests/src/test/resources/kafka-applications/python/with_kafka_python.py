"""Prints what an application of kafka-python sees. This client infers a Kafka release from the advertised versions."""
from contextlib import closing

from common import BINARY, CODECS, RECORDS, SERVERS, START, TOPIC, attempt, show, show_received
from kafka import KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition

FIRST = TopicPartition(TOPIC, 0)


def new_producer(**settings):
    return closing(KafkaProducer(bootstrap_servers=SERVERS, **settings))


def subscribe(group, topic=TOPIC, **settings):
    return closing(KafkaConsumer(topic, bootstrap_servers=SERVERS, group_id=f"{TOPIC}.{group}",
                                 auto_offset_reset="earliest", enable_auto_commit=False, **settings))


def poll(consumer, count):
    return [next(consumer) for _ in range(count)]


for index, codec in enumerate(CODECS):
    with new_producer(compression_type=None if codec == "none" else codec, enable_idempotence=True,
                      linger_ms=60_000) as producer:
        sends = [producer.send(TOPIC, value, key, headers, 0, START + 3 * index + position)
                 for position, (key, value, headers) in enumerate(RECORDS)]
        producer.flush()
        show(f"last offset sent with {codec}", sends[-1].get().offset)

with subscribe("resume") as consumer:
    show_received((r.offset, r.timestamp, r.key, r.value, r.headers) for r in poll(consumer, 15))
    consumer.commit()
    consumer.commit({FIRST: OffsetAndMetadata(4, "inside a batch", -1)})
with subscribe("resume") as consumer:
    show("resumed at", poll(consumer, 11)[0].offset)
    show("commit metadata", consumer.committed(FIRST, metadata=True).metadata)
    show("end offset", consumer.end_offsets([FIRST])[FIRST])
    show("offset by time", consumer.offsets_for_times({FIRST: START + 7})[FIRST].offset)

with subscribe("foreign", "foreign", max_partition_fetch_bytes=1) as consumer:
    show("foreign messages", [record.value.decode() for record in poll(consumer, 2)])

with new_producer(max_request_size=10 << 20) as producer:
    attempt("oversized record", lambda: producer.send(TOPIC, bytes(6 << 20), partition=1).get())
    attempt("send after an error", lambda: producer.send(TOPIC, BINARY, partition=1).get())
with new_producer(transactional_id=TOPIC) as producer:
    attempt("transactions", producer.init_transactions)
