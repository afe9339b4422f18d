// Uses KafkaJS over SASL_SSL; see KafkaSecuredApplicationsIT.
const { readFileSync } = require('node:fs');
const { Kafka } = require('kafkajs');

const { SERVERS, CA, MECHANISM, PASSWORD, TOPIC: topic } = process.env;
const client = (password) =>
  new Kafka({
    brokers: SERVERS.split(','),
    connectionTimeout: 60000,
    authenticationTimeout: 60000,
    ssl: { ca: readFileSync(CA) },
    sasl: { mechanism: MECHANISM, username: 'shop', password },
  });

async function main() {
  const kafka = client(PASSWORD);
  const [admin, producer, consumer] = [kafka.admin(), kafka.producer(), kafka.consumer({ groupId: topic, maxWaitTimeInMs: 200 })];
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions: 2, replicationFactor: 3 }] });

  const messages = [{ value: 'hello' }];
  await producer.connect();
  await producer.send({ topic, messages });
  await producer.send({ topic: 'foreign', messages }).catch((error) => console.log(`> foreign topic: ${error.message}`));

  await consumer.subscribe({ topic, fromBeginning: true });
  await new Promise((resolve) => {
    consumer.on(consumer.events.COMMIT_OFFSETS, resolve);
    consumer.run({ eachMessage: async ({ message }) => console.log(`> received: ${message.value}`) });
  });
  await consumer.disconnect();

  await client('wrong').admin().connect().catch((error) => console.log(`> wrong password: ${error.name}`));
  process.exit();
}

main();
