"""The librdkafka workload of KafkaFailoverIT, which describes the arguments and the output."""
import os
import select
import sys
import time

from confluent_kafka import Consumer, KafkaError, Producer

servers, topic = sys.argv[1:]
# The same replica is killed every few seconds, so the back-off would never return from its default maximum of 10 s.
COMMON = {"bootstrap.servers": servers, "reconnect.backoff.max.ms": 1000}
RETRIABLE = (KafkaError._NO_OFFSET, KafkaError._TRANSPORT, KafkaError._WAIT_COORD, KafkaError.REQUEST_TIMED_OUT,
             KafkaError.NOT_COORDINATOR, KafkaError.COORDINATOR_NOT_AVAILABLE, KafkaError.COORDINATOR_LOAD_IN_PROGRESS)
balanced = False
pause_millis = 10


def report(event, error, record):
    if error:
        print("failed", error)
    else:
        print(event, record.partition(), record.offset(), record.value().decode(), time.monotonic_ns() // 1_000_000)


def on_commit(error, partitions):
    for each in partitions:
        failure = error or each.error
        if failure and failure.code() not in RETRIABLE:
            print("failed", failure)
        elif not failure and each.offset >= 0:
            print("committed", each.partition, each.offset)


def on_rebalance(_consumer, _partitions):
    if balanced:
        print("rebalanced")


def poll():
    time.sleep(max(pause_millis, 10) / 1000)
    producer.poll(0)
    for member in members:
        for record in member.consume(1000, 0):
            report("received", record.error(), record)
    sys.stdout.flush()


producer = Producer({**COMMON, "enable.idempotence": True})
members = [Consumer({**COMMON, "group.id": topic, "auto.offset.reset": "earliest", "heartbeat.interval.ms": 500,
                     "auto.commit.interval.ms": 500, "on_commit": on_commit}) for _ in range(2)]
for member in members:
    member.subscribe([topic], on_assign=on_rebalance, on_revoke=on_rebalance)
while any(len(member.assignment()) != 1 for member in members):
    poll()
balanced = True

count = 0
while pause_millis > 0:
    for partition in range(2):
        producer.produce(topic, str(count), partition=partition, on_delivery=lambda *sent: report("acknowledged", *sent))
        if select.select([0], [], [], 0)[0]:
            pause_millis = os.read(0, 1)[0]
        poll()
    count += 1
print("sent", count)
while True:
    poll()
