"""Sends or receives with the official Python client, and prints what the application sees: the call that failed and why, or "done".

Usage: refused.py ENDPOINT USER SECRET send TOPIC COUNT
       refused.py ENDPOINT USER SECRET receive TOPIC GROUP
"""

import sys

from rocketmq import ClientConfiguration, Credentials, Message, Producer, SimpleConsumer


def send(producer, topic, count):
    for _ in range(int(count)):
        message = Message()
        message.topic = topic
        message.body = b"an order"
        producer.send(message)


def receive(consumer, topic, _group):
    consumer.subscribe(topic)
    consumer.receive(1, 20)


def main():
    endpoint, user, secret, action, topic, last = sys.argv[1:]
    config = ClientConfiguration(endpoint, Credentials(user, secret), "")
    client, work = (Producer(config, (topic,)), send) if action == "send" else (SimpleConsumer(config, last), receive)
    client.startup()
    try:
        work(client, topic, last)
        print("done")
    except Exception as error:
        print(f"{action}: {error}")
    client.shutdown()


if __name__ == "__main__":
    main()
