'use strict';
// Consumes messages of message groups with the official Node.js client, by a push and by a simple consumer, and writes down what
// it does, in the form of history/HistoryEventWriter.java. Answers "settled" to "settle", and ends with its standard input.
// Usage: node ordered.js ENDPOINTS FACTS CLIENT NUMBERS
// NUMBERS is JSON: the topic, both consumer groups with their numbers, those of the kinds of facts, and sizes of the file.

const fs = require('node:fs');
const { setTimeout: passed } = require('node:timers/promises');
const { SimpleConsumer, PushConsumer, ConsumeResult } = require('rocketmq-client-nodejs');

const [ endpoints, factsPath, client, json ] = process.argv.slice(2);
const numbers = JSON.parse(json);
const quiet = { info() {}, warn() {}, error() {}, debug() {}, close() {} };
const subscriptions = new Map([[ numbers.topic, '*' ]]);

const INVISIBLE_MILLIS = 30000;
/** What is left of an answer then is left alone, before others get it. */
const FRESH_MILLIS = 15000;
/** Longer than servers wait for a message that may not have arrived. */
const LONG_MILLIS = 40000;
const LONG_AT_ONCE = 4;

const facts = fs.openSync(factsPath, 'wx+');
let position = 0;
let working = 0;
let settled = false;

/** The first word comes last: the reader waits for it. */
function write(kind, group, id, beganNanos, endedNanos) {
  if (position % numbers.partBytes === 0) fs.ftruncateSync(facts, position + numbers.partBytes);
  const fact = Buffer.alloc(numbers.factBytes);
  fact.writeBigInt64LE(BigInt(kind) << 56n | BigInt(group) << 48n | 0xffffffffn, 0);
  fact.writeBigInt64LE(id, 8);
  fact.writeBigInt64LE(BigInt(client), 16);
  fact.writeBigInt64LE(beganNanos, 24);
  fact.writeBigInt64LE(endedNanos, 32);
  fact.writeBigInt64LE(BigInt(Date.now()), 40);
  fs.writeSync(facts, fact, 8, numbers.factBytes - 8, position + 8);
  fs.writeSync(facts, fact, 0, 8, position);
  position += numbers.factBytes;
}

const now = () => process.hrtime.bigint();

/** Returns the id of the message, after some work on it. */
async function work(view, group, mayBeLong) {
  const id = view.body.readBigInt64BE(0);
  write(numbers.delivered, group, id, 0n, now());
  if (mayBeLong && !settled && working < LONG_AT_ONCE && Math.random() < 0.01) {
    working++;
    await passed(LONG_MILLIS);
    working--;
  } else {
    await passed(Math.random() * 10);
  }
  return id;
}

async function push({ title, number }) {
  const consumer = new PushConsumer({
    endpoints, namespace: '', consumerGroup: title, subscriptions, logger: quiet,
    messageListener: {
      async consume(view) {
        const id = await work(view, number, true);
        const fails = view.deliveryAttempt === 1 && id % 50n === 7n;
        write(fails ? numbers.failed : numbers.acknowledging, number, id, now(), 0n);
        return fails ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
      },
    },
  });
  await consumer.startup();
}

/** What follows a message in its message group is left alone if that one is not done: it comes again after it. */
async function take(consumer, group) {
  const came = Date.now();
  const held = new Set();
  for (const view of await consumer.receive(16, INVISIBLE_MILLIS)) {
    if (held.has(view.messageGroup) || Date.now() - came > numbers.awaitMillis + FRESH_MILLIS) continue;
    const id = await work(view, group, false);
    if (view.deliveryAttempt === 1 && id % 300n === 7n) {
      write(numbers.failed, group, id, now(), 0n);
      held.add(view.messageGroup);
      continue;
    }
    write(numbers.acknowledging, group, id, now(), 0n);
    try {
      await consumer.ack(view);
    } catch (error) {
      held.add(view.messageGroup);
    }
  }
}

async function simple({ title, number }) {
  const consumer = new SimpleConsumer({
    endpoints, namespace: '', consumerGroup: title, subscriptions, awaitDuration: numbers.awaitMillis, logger: quiet,
  });
  await consumer.startup();
  for (let i = 0; i < 16; i++) {
    (async () => {
      for (;;) {
        try {
          await take(consumer, number);
        } catch (error) {
          await passed(50); // The leader died: what was not acknowledged comes again.
        }
      }
    })();
  }
}

process.stdin.on('data', words => {
  if (!words.toString().includes('settle')) return;
  settled = true;
  process.stdout.write('settled\n');
});
process.stdin.on('end', () => process.exit(0));
Promise.all([ push(numbers.push), simple(numbers.simple) ]).catch(error => {
  process.stderr.write(`${error.stack}\n`);
  process.exit(1);
});
