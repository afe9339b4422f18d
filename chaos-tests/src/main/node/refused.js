'use strict';
// Sends or receives with the official Node.js client, and prints what the application sees: the call that failed and why, or "done".
// The process must then end by itself, as that of an application would.
// Usage: node refused.js ENDPOINT USER SECRET send TOPIC COUNT
//        node refused.js ENDPOINT USER SECRET receive TOPIC GROUP

const { Producer, SimpleConsumer } = require('rocketmq-client-nodejs');

const [ endpoints, accessKey, accessSecret, action, topic, last ] = process.argv.slice(2);
const quiet = { info() {}, warn() {}, error() {}, debug() {}, close() {} };
const options = { endpoints, namespace: '', logger: quiet, sessionCredentials: accessKey ? { accessKey, accessSecret } : undefined };

function causes(error) {
  return error ? `${error.message} / ${causes(error.cause)}` : '';
}

async function work(client) {
  if (action === 'receive') {
    await client.receive(1, 20000);
    return;
  }
  for (let i = 0; i < Number(last); i++) {
    await client.send({ topic, body: Buffer.from('an order') });
  }
}

async function main() {
  const client = action === 'send'
    ? new Producer({ ...options, topics: [ topic ] })
    : new SimpleConsumer({ ...options, consumerGroup: last, subscriptions: new Map([[ topic, '*' ]]) });
  let call = 'startup';
  try {
    await client.startup();
    call = action;
    await work(client);
    console.log('done');
  } catch (error) {
    console.log(`${call}: ${causes(error)}`);
  }
  await client.shutdown();
}

main();
