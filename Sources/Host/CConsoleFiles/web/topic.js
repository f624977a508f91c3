// One topic: its records, partitions, groups and settings, and what can be done to it.

import { Problem, address, post } from "./api.js";
import { deleteRecords } from "./deletion.js";
import { h } from "./dom.js";
import { count, counted, size } from "./format.js";
import { groupsTable, note as noteGroups } from "./groups.js";
import { record } from "./history.js";
import { produce } from "./produce.js";
import { recordsTab } from "./records.js";
import { subjectsTable } from "./schemas.js";
import { settingsTable } from "./settings.js";
import { health, rate } from "./topics.js";
import { ask, badge, button, changes, field, figures, heading, list, named, notice, replicas, tabs } from "./widgets.js";

/** @param {TopicRow} topic */
function grow({ name, partitions }) {
  const fields = [
    h("p", {}, "Keys may then map to different partitions, and partitions cannot be removed."),
    field("Total partitions", { name: "total", type: "number", min: partitions + 1, max: 2 ** 31 - 1, value: partitions + 1, required: true }),
  ];
  ask("Add partitions", fields, "Add", ({ total }) => post("add-partitions", { topic: name, partitions: Number(total) }));
}

/** @param {string} topic */
function remove(topic) {
  const fields = [h("p", {}, `All records of ${topic} will be permanently deleted.`), field("Type the topic's name", { name: "typed", autocomplete: "off" })];
  ask("Delete the topic", fields, "Delete", async ({ typed }) => {
    if (typed !== topic) throw new Problem(400, `that is not ${topic}: nothing was deleted`);
    const done = await post("delete-topic", { topic });
    location.assign(address("topics"));
    return done;
  });
}

/** @param {string} topic @param {Setting} setting */
function configure(topic, { name, value, meaning, allowed, hasEffect }) {
  const content = [
    !hasEffect && notice("warn", "This setting has no effect in Martlet. It is stored because Kafka's tools set it."),
    h("p", {}, meaning, allowed && ` Allowed: ${allowed}.`),
    field("Value (leave empty for the default)", { name: "value", value }),
  ];
  ask(name, content, "Save", (fields) => post("configure-topic", { topic, name, value: fields.value || undefined }));
}

/** @param {string} name @param {TopicPartition[]} partitions @param {Paging} paging */
const partitionsTable = (name, partitions, paging) => list("Partitions", partitions, paging, (row) => `${row.partition}`, [
  { head: "Partition", sort: "partition", cell: ({ partition }) => h("a", { href: address("topic", { name, partition }) }, partition) },
  { head: "Leader", sort: "leader", cell: ({ leader }) => (leader === undefined ? badge("bad", "none") : `Node ${leader}`) },
  { head: "Replicas", sort: "replicas", isCounted: true, cell: replicas },
  { head: "First offset", sort: "start", isNumber: true, cell: (row) => count(row.start) },
  { head: "Next offset", sort: "end", isNumber: true, cell: (row) => count(row.end) },
  { head: "Size", sort: "size", isNumber: true, cell: (row) => size(row.bytes) },
  { head: "Records/s", sort: "rate", isNumber: true, cell: (row) => rate(`${name} ${row.partition}`, row.rate) },
]);

/** @param {TopicPage} page @param {Fields} query @param {Welcome} welcome */
function openTab(page, query, welcome) {
  const { topic, may, partitions, paging, groups, settings } = page;
  if (partitions && paging) return partitionsTable(topic.name, partitions, paging);
  if (groups) return groupsTable(groups, "No group consumes this topic or has committed offsets for it.");
  if (page.schemas) return subjectsTable(page.schemas, `No subject is named after this topic, such as ${topic.name}-value.`);
  if (query.tab !== "settings") return recordsTab(page, query, welcome);
  return settingsTable(settings ?? [], query, may.includes("AlterConfigs") ? (setting) => configure(topic.name, setting) : undefined);
}

/** @param {TopicPage} page */
export function note({ topic, partitions = [], groups }) {
  record(`end ${topic.name}`, topic.end);
  for (const { partition, end } of partitions) record(`end ${topic.name} ${partition}`, end);
  if (groups) noteGroups(groups);
}

/** @param {TopicPage} page @param {Fields} query @param {Welcome} welcome */
export function view(page, query, welcome) {
  const { topic, may } = page;
  return [
    heading(named(topic.name), [health(topic), ` ${counted(topic.replicas, "replica")} of each partition`],
      changes(welcome,
        may.includes("Write") && button("Produce a record", () => produce(topic), { class: "primary" }),
        may.includes("Alter") && button("Add partitions", () => grow(topic)),
        may.includes("AlterConfigs") && button("Configure", () => location.assign(address("topic", { name: topic.name, tab: "settings" }))),
        may.includes("Delete") && button("Delete records", () => deleteRecords(topic), { class: "danger" }),
        may.includes("Delete") && button("Delete topic", () => remove(topic.name), { class: "danger" }))),
    figures({ Records: count(topic.records), "Records/s": rate(topic.name), "Size of a replica": size(topic.bytes), Partitions: count(topic.partitions) }),
    tabs({ records: "Records", partitions: "Partitions", groups: "Consumer groups", schemas: "Schemas", settings: "Settings" }),
    h("div.card", { key: query.tab ?? "records" }, openTab(page, query, welcome)),
  ];
}
