// Prints what an application of KafkaJS sees. Arguments: the bootstrap servers, and a new topic.
const { Kafka, CompressionCodecs, CompressionTypes } = require('kafkajs');

// KafkaJS itself has only gzip. Its plugins for LZ4 and Zstandard need a native build.
CompressionCodecs[CompressionTypes.Snappy] = require('kafkajs-snappy');
const CODECS = ['None', 'GZIP', 'Snappy'];
const START = Date.now();
const BINARY = Buffer.from([0, 255, 128]);

const [servers, topic] = process.argv.slice(2);
const kafka = new Kafka({ brokers: servers.split(','), connectionTimeout: 60000 });

const show = (label, value) => console.log(`> ${label}: ${value}`);
const text = (bytes) => (bytes === null ? 'null' : `<${bytes.toString('hex').replace('78'.repeat(1000), '1000 x')}>`);
const describe = ({ offset, timestamp, key, value, headers }) =>
  `${offset} +${timestamp - START}ms ${text(key)}=${text(value)}` +
  Object.entries(headers).map(([name, values]) => ` ${name}:${[values].flat().map(text)}`).join('');
const attempt = (label, promise) =>
  promise.then(() => show(label, 'accepted'), (error) => show(label, error.type ?? `${error.name} ${error.message}`));

async function consume(group, from, count, { commit, ...settings } = {}) {
  const consumer = kafka.consumer({ groupId: `${topic}.${group}`, maxWaitTimeInMs: 200, ...settings });
  await consumer.subscribe({ topic: from, fromBeginning: true });
  const messages = [];
  await new Promise((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || reject(payload.error));
    consumer.run({ autoCommit: false, eachMessage: async ({ message }) => messages.push(message) === count && resolve() });
  });
  if (commit) await consumer.commitOffsets([{ topic, partition: 0, ...commit }]);
  await consumer.disconnect();
  return messages;
}

async function main() {
  const producer = kafka.producer({ idempotent: true });
  await producer.connect();
  let time = START;
  for (const codec of CODECS) {
    const messages = [
      { key: BINARY, value: 'x'.repeat(1000), headers: { a: [BINARY, ''] } },
      { key: null, value: '' },
      { key: '', value: null },
    ].map((message) => ({ ...message, partition: 0, timestamp: time++ }));
    const [sent] = await producer.send({ topic, messages, compression: CompressionTypes[codec] });
    show(`first offset sent with ${codec}`, sent.baseOffset);
  }

  const received = await consume('resume', topic, 9, { commit: { offset: '4', metadata: 'inside a batch' } });
  CODECS.forEach((codec, i) => show(`received with ${codec}`, received.slice(3 * i, 3 * i + 3).map(describe).join(', ')));
  show('resumed at', (await consume('resume', topic, 1))[0].offset);
  show('foreign messages', (await consume('foreign', 'foreign', 2, { maxBytesPerPartition: 1 })).map(({ value }) => value));

  const admin = kafka.admin();
  const first = (partitions) => partitions.find(({ partition }) => partition === 0);
  await admin.connect();
  show('commit metadata', first((await admin.fetchOffsets({ groupId: `${topic}.resume` }))[0].partitions).metadata);
  show('end offset', first(await admin.fetchTopicOffsets(topic)).high);
  show('offset by time', first(await admin.fetchTopicOffsetsByTimestamp(topic, START + 7)).offset);

  await attempt('oversized record', producer.send({ topic, messages: [{ partition: 1, value: Buffer.alloc(6 << 20) }] }));
  await attempt('send after an error', producer.send({ topic, messages: [{ partition: 1, value: BINARY }] }));
  const transactional = kafka.producer({ transactionalId: topic, idempotent: true });
  await attempt('transactions', transactional.connect().then(() => transactional.transaction()));
  await Promise.all([producer, admin, transactional].map((client) => client.disconnect()));
}

main();
