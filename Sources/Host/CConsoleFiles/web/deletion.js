// Deletes a topic's oldest records, or a group's offsets, in two steps: a preview, and then exactly what it has shown.

import { Problem, get, post } from "./api.js";
import { h } from "./dom.js";
import { count, counted, sum } from "./format.js";
import { askWithPreview, preview } from "./reset.js";
import { field, named, notice, select, table, valueOf } from "./widgets.js";

/** @param {RecordDeletion} plan */
const recordCount = ({ partitions }) => sum(partitions.map(({ start, before }) => before - start));

/** @param {TopicRow} topic */
export function deleteRecords({ name, partitions }) {
  let bound = "time";
  askWithPreview("Delete records", {
    fields: () => [
      select("Delete", { name: "before", oninput: (event) => (bound = valueOf(event)) },
        { time: "The records before a time", offset: "The records before an offset", all: "All records" }),
      bound === "time" && field("Local time", { name: "at", type: "datetime-local", step: 1, required: true }),
      bound === "offset" && field("First offset to keep", { name: "at", type: "number", min: 0, required: true }),
      field("Partition", { name: "partition", type: "number", min: 0, max: partitions - 1, placeholder: "all" }),
    ],
    async load({ before, at, partition }) {
      /** @type {RecordDeletion} */
      const plan = await get("delete-records-preview", { name, before, partition, at: before === "time" ? new Date(at).toJSON() : at });
      if (!recordCount(plan)) throw new Problem(400, "there are no such records");
      return { ...plan, partitions: plan.partitions.filter(({ start, before }) => before > start) };
    },
    describe: (plan) => [
      table("Preview", plan.partitions, (row) => `${row.partition}`, [
        { head: "Partition", cell: (row) => named(`${row.topic}-${row.partition}`) },
        { head: "Deleted", isNumber: true, cell: (row) => count(row.before - row.start) },
        { head: "Kept", isNumber: true, cell: (row) => count(row.end - row.before) },
        { head: "New first offset", isNumber: true, cell: (row) => count(row.before) },
      ]),
      notice("bad", "This cannot be undone. Consumer groups lose the records that they have not read."),
      field("Type the topic's name", { name: "typed", autocomplete: "off" }),
    ],
    verb: (plan) => `Delete ${counted(recordCount(plan), "record")}`,
    async apply(plan, { typed }) {
      if (typed !== name) throw new Problem(400, `that is not ${name}: nothing was deleted`);
      return post("delete-records", plan);
    },
  });
}

/** @param {string} name @param {GroupPage} group */
export function deleteOffsets(name, group) {
  const topics = new Set(group.partitions.filter((row) => row.committed !== undefined).map((row) => row.topic));
  askWithPreview("Delete offsets", {
    fields: () => [
      h("p", {}, "A consumer that reads the topic again starts where its auto.offset.reset says. The offset history can restore the offsets."),
      field("Topic, or topic:0,1 for some of its partitions", { name: "topic", list: "topics", required: true, autocomplete: "off" }),
      h("datalist", { id: "topics" }, [...topics].map((value) => h("option", { value }))),
    ],
    load: ({ topic }) => /** @type {Promise<PlannedOffset[]>} */ (get("delete-offsets-preview", { name, topic })),
    describe: preview,
    verb: (plan) => `Delete ${counted(plan.length, "offset")}`,
    apply: (plan, { topic }) => post("delete-offsets", { group: name, topic, plan }),
  });
}
