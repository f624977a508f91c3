// Moves a group's offsets in two steps: a preview, and then exactly what it has shown.

import { get, post } from "./api.js";
import { h } from "./dom.js";
import { count, counted } from "./format.js";
import { ask, field, muted, named, notice, select, table, valueOf } from "./widgets.js";

const targets = {
  earliest: "The oldest record", latest: "The end", time: "A time", commit: "What the group had committed at a time", offset: "An offset",
  shift: "A number of records forward or back",
};

/** What a target needs beside its name.
 * @type {Record<string, [string, Attributes] | undefined>} */
const amounts = {
  time: ["Local time", { type: "datetime-local", step: 1 }],
  commit: ["Local time", { type: "datetime-local", step: 1 }],
  offset: ["Offset", { type: "number", min: 0 }],
  shift: ["Records (negative moves back)", { type: "number" }],
};

/** @param {PlannedOffset} row */
function effect(row) {
  if (row.new < 0) return "has no offset";
  if (row.committed === undefined) return "starts there";
  const distance = row.new - row.committed;
  return distance > 0 ? `skips ${counted(distance, "record")}` : distance < 0 ? `reads ${counted(-distance, "record")} again` : "stays";
}

/** @param {PlannedOffset[]} plan */
export const preview = (plan) => table("Preview", plan, (row) => `${row.topic} ${row.partition}`, [
  { head: "Partition", cell: (row) => named(`${row.topic}-${row.partition}`) },
  { head: "Committed", isNumber: true, cell: (row) => count(row.committed) },
  { head: "New", isNumber: true, cell: (row) => count(row.new < 0 ? undefined : row.new) },
  { head: "The group", cell: (row) => [effect(row), row.note && muted(` (${row.note})`)] },
]);

/** A dialog whose button first loads a plan, and then carries it out. Any change of the form takes the plan away.
 * @template Plan @param {string} title @param {Previewed<Plan>} steps */
export function askWithPreview(title, { fields, load, describe, isAllowed = () => true, verb, apply }) {
  let edits = 0;

  function oninput() {
    edits++;
    show();
  }

  /** @param {Plan} [plan] */
  function show(plan) {
    const content = [h("div.stack", { oninput }, fields()), h("div.stack", { role: "status" }, plan !== undefined && describe(plan))];
    const isReady = plan !== undefined && isAllowed(plan);
    ask(title, content, isReady ? verb(plan) : "Preview", async (values) => {
      if (isReady) return apply(plan, values);
      const before = edits;
      const loaded = await load(values);
      return edits === before ? show(loaded) : undefined;
    });
  }
  show();
}

/** @param {string} name @param {GroupPage | QueuePage} group */
export function resetOffsets(name, group) {
  const topics = [...new Set(group.partitions.map((row) => row.topic))];
  const offered = Object.fromEntries(Object.entries(targets).filter(([key]) => key !== "commit" || group.type !== "share"));
  let target = "earliest";
  askWithPreview("Reset offsets", {
    fields() {
      const amount = amounts[target];
      return [
        group.members.length > 0 && notice("warn", "The group has members. Stop its consumers first."),
        group.type === "streams" && notice("warn", "A reset does not change the application's state, which stays in its internal topics."),
        group.type === "share" && notice("warn", "A reset forgets which records are acknowledged or have failed. It cannot be undone."),
        select("Move to", { name: "to", oninput: (event) => (target = valueOf(event)) }, offered),
        amount && field(amount[0], { name: "at", required: true, ...amount[1] }),
        field("Topic, or topic:0,1 for some of its partitions", { name: "topic", list: "topics", placeholder: "all partitions with committed offsets" }),
        h("datalist", { id: "topics" }, topics.map((value) => h("option", { value }))),
      ];
    },
    load: ({ to, at, topic }) => /** @type {Promise<PlannedOffset[]>} */ (get(to === "commit" ? "rewind-preview" : "reset-preview", {
      name, to, topic, at: to === "time" || to === "commit" ? new Date(at).toJSON() : at,
    })),
    describe: preview,
    verb: (plan) => `Reset ${counted(plan.length, "offset")}`,
    apply: (plan) => post("reset-offsets", { group: name, plan }),
  });
}
