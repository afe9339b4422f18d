"""Sends COUNT messages with the official Python client, receives them, and prints both as one JSON object.

Usage: roundtrip.py ENDPOINT TOPIC COUNT
"""

import json
import sys
import time

from rocketmq import ClientConfiguration, Credentials, Message, Producer, SimpleConsumer

SECONDS_MAX = 60


def produce(config, topic, count):
    producer = Producer(config, (topic,))
    producer.startup()
    acknowledged = []
    for number in range(count):
        message = Message()
        message.topic = topic
        message.tag = "python"
        message.keys = f"key-{number}"
        message.body = f"python-{number}".encode()
        acknowledged.append(producer.send(message).message_id)
    producer.shutdown()
    return acknowledged


def consume(config, topic, count):
    consumer = SimpleConsumer(config, "python-simple")
    consumer.startup()
    consumer.subscribe(topic)
    bodies = {}
    end = time.monotonic() + SECONDS_MAX
    while len(bodies) < count and time.monotonic() < end:
        for message in consumer.receive(16, 20) or []:
            bodies[message.message_id] = message.body.decode()
            consumer.ack(message)
    consumer.shutdown()
    return list(bodies.values())


def main():
    endpoint, topic, count = sys.argv[1], sys.argv[2], int(sys.argv[3])
    config = ClientConfiguration(endpoint, Credentials("any", "any"), "", request_timeout=SECONDS_MAX)
    acknowledged = produce(config, topic, count)
    print(json.dumps({"acknowledged": acknowledged, "simple": consume(config, topic, count)}))


if __name__ == "__main__":
    main()
