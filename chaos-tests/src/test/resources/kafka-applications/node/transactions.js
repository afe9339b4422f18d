// The KafkaJS program of KafkaTransactionClientsIT, which describes the arguments and the output.
const { Kafka } = require('kafkajs');

const [servers, topic] = process.argv.slice(2);
const kafka = new Kafka({ brokers: servers.split(','), connectionTimeout: 60000 });

async function main() {
  const producer = kafka.producer({ transactionalId: topic, idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  for (let number = 1; number <= 4; number++) {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [0, 1].map((partition) => ({ partition, value: `${number}` })) });
    const topics = [{ topic, partitions: [{ partition: 0, offset: `${number}` }] }];
    await transaction.sendOffsets({ consumerGroupId: topic, topics });
    await (number % 2 ? transaction.commit() : transaction.abort());
  }

  const consumer = kafka.consumer({ groupId: `${topic}.input`, readUncommitted: false, maxWaitTimeInMs: 200 });
  await consumer.subscribe({ topic: `${topic}.input`, fromBeginning: true });
  consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => console.log(`> position ${+payload.lastOffset + 1}`));
  await consumer.run({ eachMessage: async ({ message }) => console.log(`> received ${message.value}`) });
}

main();
