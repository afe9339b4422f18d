"""Uses kafka-python over SASL_SSL; see KafkaSecuredApplicationsIT."""
import logging
import sys
from os import environ

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer
from kafka.admin import NewTopic
from kafka.errors import KafkaError

TOPIC = environ["TOPIC"]
SETTINGS = dict(bootstrap_servers=environ["SERVERS"], security_protocol="SASL_SSL", ssl_cafile=environ["CA"],
                sasl_mechanism=environ["MECHANISM"], sasl_plain_username="shop", sasl_plain_password=environ["PASSWORD"],
                api_version_auto_timeout_ms=60_000)

admin = KafkaAdminClient(**SETTINGS)
admin.create_topics([NewTopic(TOPIC, 2, 3)])
admin.close()

producer = KafkaProducer(**SETTINGS)
producer.send(TOPIC, b"hello").get()
try:
    producer.send("foreign", b"hello").get()
except KafkaError as error:
    print("> foreign topic:", error)
producer.close()

consumer = KafkaConsumer(TOPIC, group_id=TOPIC, auto_offset_reset="earliest", **SETTINGS)
print("> received:", next(consumer).value.decode())
consumer.commit()
consumer.close()


class ExitAtFirstError(logging.Handler):
    """This client only logs a rejected login, and retries it."""

    def emit(self, record):
        print("> wrong password:", record.getMessage())
        sys.exit()


logging.getLogger("kafka").addHandler(ExitAtFirstError(logging.ERROR))
KafkaAdminClient(**{**SETTINGS, "sasl_plain_password": "wrong"})
