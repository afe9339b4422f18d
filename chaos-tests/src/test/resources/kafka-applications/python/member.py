"""A librdkafka member of KafkaOutageGroup, which commits automatically.

It prints one line for each poll: the partition, offset and value of a record, or nothing. It then reads one line, so that
the test knows each record before another member gets the partition. It leaves at the end of its input.
"""
import sys

from confluent_kafka import Consumer, KafkaException

servers, topic, group, protocol = sys.argv[1:]
consumer = Consumer({"bootstrap.servers": servers, "group.id": group, "group.protocol": protocol})
# With a callback, a rebalance waits for the next poll.
consumer.subscribe([topic], on_revoke=lambda _consumer, partitions: print("revoked", partitions, file=sys.stderr))
while True:
    record = consumer.poll(0.2)
    if record is None:
        print(flush=True)
    elif record.error():
        raise KafkaException(record.error())
    else:
        print(record.partition(), record.offset(), record.value().decode(), flush=True)
    if not sys.stdin.readline():
        break
consumer.close()
