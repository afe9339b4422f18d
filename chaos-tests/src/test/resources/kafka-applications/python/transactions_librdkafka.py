"""The librdkafka program of KafkaTransactionClientsIT, which describes the arguments and the output."""
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition

servers, topic = sys.argv[1:]
consumer = Consumer({"bootstrap.servers": servers, "group.id": topic, "isolation.level": "read_committed",
                     "enable.auto.commit": False, "enable.partition.eof": True, "check.crcs": True})
producer = Producer({"bootstrap.servers": servers, "transactional.id": topic})
producer.init_transactions()
for number in range(1, 5):
    producer.begin_transaction()
    for partition in range(2):
        producer.produce(topic, str(number), partition=partition)
    producer.flush()
    producer.send_offsets_to_transaction([TopicPartition(topic, 0, number)], consumer.consumer_group_metadata())
    if number % 2:
        producer.commit_transaction()
    else:
        producer.abort_transaction()

consumer.assign([TopicPartition(topic + ".input", 0, OFFSET_BEGINNING)])
while True:
    record = consumer.poll()
    if not record.error():
        print("> received", record.value().decode(), flush=True)
    elif record.error().code() == KafkaError._PARTITION_EOF:
        print("> position", record.offset(), flush=True)
    else:
        sys.exit(str(record.error()))
