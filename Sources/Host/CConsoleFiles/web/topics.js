// The list of topics.

import { Problem, address, post, route } from "./api.js";
import { h } from "./dom.js";
import { count, counted, short, size } from "./format.js";
import { rates, record, sparkline } from "./history.js";
import { ask, badge, button, changes, field, filter, heading, link, list, muted } from "./widgets.js";

/** @param {string} text Lines of NAME=VALUE. */
export const pairs = (text) => text.split(/\r?\n/).filter((line) => line.trim()).map((line) => {
  const at = line.indexOf("=");
  if (at < 1) throw new Problem(400, `${line}: expected NAME=VALUE`);
  return { name: line.slice(0, at).trim(), value: line.slice(at + 1).trim() };
});

/** @param {string} text Of a field that may be left empty. */
export const optionalNumber = (text) => (text ? Number(text) : undefined);

/** Records a second.
 * @param {string} name Of a topic, or of a topic and a partition.
 * @param {Rate} [measured] The node's figure. A list that is sorted by it shows it in place of the browser's. */
export function rate(name, measured) {
  const samples = rates(`end ${name}`);
  return [short(/^-?rate$/.test(route().query.sort) ? measured?.records : samples.at(-1)?.value), sparkline(samples)];
}

/** @param {TopicRow} topic */
function readers({ name, groups = [], groupCount }) {
  if (!groupCount) return muted(groupCount === 0 ? "none" : "–");
  const more = groupCount - groups.length;
  return [
    groups.map((group, index) => [index > 0 && ", ", link("group", group)]),
    more > 0 && [" ", h("a.muted", { href: address("topic", { name, tab: "groups" }) }, `and ${count(more)} more`)],
  ];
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
  heading("Topics", counted(paging.total, "topic"), changes(welcome, button("New topic", create, { class: "primary" }))),
  h("div.card", {},
    h("div.filters", {}, filter("Find a topic")),
    list("Topics", topics, paging, (topic) => topic.name, [
      { head: "Topic", sort: "name", cell: (topic) => link("topic", topic.name) },
      { head: "Size", sort: "size", isNumber: true, cell: (topic) => size(topic.bytes) },
      { head: "Records", sort: "records", isNumber: true, cell: (topic) => count(topic.records) },
      { head: "Records/s", sort: "rate", isNumber: true, cell: (topic) => rate(topic.name, topic.rate) },
      { head: "Partitions", sort: "partitions", isNumber: true, cell: (topic) => count(topic.partitions) },
      { head: "Replicas", sort: "replicas", isNumber: true, cell: (topic) => topic.replicas },
      { head: "Cleanup", sort: "policy", cell: (topic) => topic.policy?.replace(",", ", ") ?? "–" },
      { head: "Consumer groups", sort: "groups", isCounted: true, cell: readers },
      { head: "Health", sort: "health", isCounted: true, cell: health },
    ], query.search ? "No topic matches." : "There are no topics that you are authorized to see.")),
];
