"""Uses confluent-kafka over SASL_SSL; see KafkaSecuredApplicationsIT."""
from os import environ

from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient, NewTopic

TOPIC = environ["TOPIC"]
SETTINGS = {"bootstrap.servers": environ["SERVERS"], "security.protocol": "SASL_SSL", "ssl.ca.location": environ["CA"],
            "sasl.mechanism": environ["MECHANISM"], "sasl.username": "shop", "sasl.password": environ["PASSWORD"]}

admin = AdminClient(SETTINGS)
admin.create_topics([NewTopic(TOPIC, 2, 3)])[TOPIC].result()

producer = Producer(SETTINGS)
producer.produce(TOPIC, "hello")
producer.produce("foreign", "hello", on_delivery=lambda error, _: print("> foreign topic:", error))
producer.flush()

consumer = Consumer({**SETTINGS, "group.id": TOPIC, "auto.offset.reset": "earliest", "enable.auto.commit": False})
consumer.subscribe([TOPIC])
print("> received:", consumer.poll().value().decode())
consumer.commit(asynchronous=False)
consumer.close()

errors = []
producer = Producer({**SETTINGS, "sasl.password": "wrong", "error_cb": errors.append})
while not errors:
    producer.poll(0.1)
print("> wrong password:", errors[0].name())
