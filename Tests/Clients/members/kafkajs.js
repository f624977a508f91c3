// A member by KafkaJS, with the options and events of base.py. The library commits by itself after each batch.
"use strict";
const path = require("path");
const readline = require("readline");

const library = path.resolve(process.env.MARTLET_KAFKAJS);
const { Kafka, logLevel } = require(library);
const options = JSON.parse(process.argv[2]);

function tell(event, facts = {}) {
  console.log(JSON.stringify({ e: event, t: Date.now() / 1000, ...facts }));
}

const kafka = new Kafka({
  brokers: options.bootstrap.split(","),
  logLevel: logLevel.WARN,
  logCreator: () => ({ log }) => console.error(log.message, log.error || ""),
});
const consumer = kafka.consumer({
  groupId: options.group,
  heartbeatInterval: options.heartbeat_ms,
  sessionTimeout: options.session_ms,
  maxWaitTimeInMs: 300,
});

// The library has no event for a rejoin that it starts by itself, and no event has the generation.
const ConsumerGroup = require(path.join(library, "src/consumer/consumerGroup"));
const joinAndSync = ConsumerGroup.prototype.joinAndSync;
let group = null;
let owned = null;
ConsumerGroup.prototype.joinAndSync = function () {
  group = this;
  if (owned) tell("revoked", { parts: owned });
  owned = null;
  return joinAndSync.call(this);
};

consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
  owned = [...(payload.memberAssignment[options.topic] || [])].sort((a, b) => a - b);
  tell("assigned", { parts: owned, generation: group.generationId });
});

async function join() {
  await consumer.connect();
  await consumer.subscribe({ topics: [options.topic], fromBeginning: true });
  await consumer.run({ eachMessage: async ({ partition, message }) => tell("records", { records: [[partition, Number(message.offset)]] }) });
}

async function leave() {
  await consumer.disconnect();
  tell("left");
  process.exit();
}

const commands = readline.createInterface({ input: process.stdin });
commands.on("line", (word) => {
  if (word === "join") join();
  if (word === "leave") commands.close();
});
commands.on("close", leave);
tell("ready");
