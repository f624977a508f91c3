// The list of topics.

import { Problem, post } from "./api.js";
import { h } from "./dom.js";
import { count, counted, short, size } from "./format.js";
import { rates, record, sparkline } from "./history.js";
import { ask, badge, button, choice, field, filter, heading, link, pager, table } from "./widgets.js";

/** @param {string} text Lines of NAME=VALUE. */
export const pairs = (text) => text.split(/\r?\n/).filter((line) => line.trim()).map((line) => {
  const at = line.indexOf("=");
  if (at < 1) throw new Problem(400, `${line}: expected NAME=VALUE`);
  return { name: line.slice(0, at).trim(), value: line.slice(at + 1).trim() };
});

/** @param {string} text Of a field that may be left empty. */
export const optionalNumber = (text) => (text ? Number(text) : undefined);

/** Records a second.
 * @param {string} name Of a topic, or of a topic and a partition. */
export function rate(name) {
  const samples = rates(`end ${name}`);
  return [short(samples.at(-1)?.value), sparkline(samples)];
}

/** @param {TopicRow} topic */
export const health = ({ lacking }) => (lacking ? badge("bad", `${counted(lacking, "partition")} not in sync`) : badge("good", "In sync"));

function create() {
  const number = { type: "number", min: 1, placeholder: "the cluster's default" };
  const fields = [
    field("Name", { name: "topic", required: true }),
    field("Partitions", { name: "partitions", max: 2 ** 31 - 1, ...number }),
    field("Replication factor", { name: "replicas", max: 2 ** 15 - 1, ...number }),
    field("Settings, one per line", { name: "settings", placeholder: "cleanup.policy=compact" }, "textarea"),
  ];
  ask("New topic", fields, "Create", ({ topic, partitions, replicas, settings }) =>
    post("create-topic", { topic, partitions: optionalNumber(partitions), replicas: optionalNumber(replicas), settings: pairs(settings) }));
}

/** @param {TopicsPage} page */
export function note({ topics }) {
  for (const topic of topics) record(`end ${topic.name}`, topic.end);
}

/** @param {TopicsPage} page @param {Fields} query @param {Welcome} welcome */
export const view = ({ topics, paging }, query, welcome) => [
  heading("Topics", counted(paging.total, "topic"), !welcome.readOnly && button("New topic", create, { class: "primary" })),
  h("div.card", {},
    h("div.filters", {}, filter("Find a topic"), choice("Order", "sort", { "": "By name", size: "Largest first" })),
    table("Topics", topics, (topic) => topic.name, [
      { head: "Topic", cell: (topic) => link("topic", topic.name) },
      { head: "Size", isNumber: true, cell: (topic) => size(topic.bytes) },
      { head: "Records", isNumber: true, cell: (topic) => count(topic.records) },
      { head: "Records/s", isNumber: true, cell: (topic) => rate(topic.name) },
      { head: "Partitions", isNumber: true, cell: (topic) => count(topic.partitions) },
      { head: "Replicas", isNumber: true, cell: (topic) => topic.replicas },
      { head: "Health", cell: health },
    ], query.search ? "No topic matches." : "There are no topics that you are authorized to see."),
    pager(paging)),
];
