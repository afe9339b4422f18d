"""The kafka-python program of KafkaTransactionClientsIT, which describes the arguments and the output."""
import sys

from kafka import KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition

servers, topic = sys.argv[1:]
producer = KafkaProducer(bootstrap_servers=servers, transactional_id=topic)
producer.init_transactions()
for number in range(1, 5):
    producer.begin_transaction()
    for partition in range(2):
        producer.send(topic, str(number).encode(), partition=partition)
    producer.flush()
    producer.send_offsets_to_transaction({TopicPartition(topic, 0): OffsetAndMetadata(number, "", -1)}, topic)
    if number % 2:
        producer.commit_transaction()
    else:
        producer.abort_transaction()

source = TopicPartition(topic + ".input", 0)
consumer = KafkaConsumer(bootstrap_servers=servers, isolation_level="read_committed", auto_offset_reset="earliest")
consumer.assign([source])
while True:
    for record in consumer.poll(200).get(source, []):
        print("> received", record.value.decode())
    print("> position", consumer.position(source), flush=True)
