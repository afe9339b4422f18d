"""A push consumer and a simple one of the official Python client, whose work fails until a file is there.

Prints "GROUP BODY" for each message that succeeds, and "GROUP" alone for each that fails. Runs until it is killed.

Usage: database.py ENDPOINT TOPIC PUSH_GROUP SIMPLE_GROUP INVISIBLE_SECONDS FILE
"""

import os
import sys
import time

from rocketmq import (ClientConfiguration, ConsumeResult, Credentials, FilterExpression, MessageListener, PushConsumer,
                      SimpleConsumer)

ENDPOINT, TOPIC, PUSH_GROUP, SIMPLE_GROUP, INVISIBLE_SECONDS, REPAIRED = sys.argv[1:]


def works(group, message):
    repaired = os.path.exists(REPAIRED)
    # One write, so that the lines of several threads stay whole.
    os.write(1, (f"{group} {message.body.decode()}\n" if repaired else f"{group}\n").encode())
    return repaired


class Listener(MessageListener):
    def consume(self, message):
        return ConsumeResult.SUCCESS if works(PUSH_GROUP, message) else ConsumeResult.FAILURE


def main():
    config = ClientConfiguration(ENDPOINT, Credentials("any", "any"), "")
    PushConsumer(config, PUSH_GROUP, Listener(), {TOPIC: FilterExpression()}).startup()
    simple = SimpleConsumer(config, SIMPLE_GROUP, {TOPIC: FilterExpression()}, await_duration=5)
    simple.startup()
    while True:
        try:
            for message in simple.receive(32, int(INVISIBLE_SECONDS)) or []:
                if works(SIMPLE_GROUP, message):
                    simple.ack(message)
        except Exception as failure:
            print(failure, file=sys.stderr)
            time.sleep(0.1)


if __name__ == "__main__":
    main()
