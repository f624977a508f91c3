// One share group: its backlog, its unfinished records, and the redrive of its dead letters.
import { Problem, address, get, post } from "./api.js";
import { h } from "./dom.js";
import { count, counted, sentence, span, sum, time } from "./format.js";
import { stateBadge } from "./groups.js";
import { askWithPreview, resetOffsets } from "./reset.js";
import { ask, badge, button, card, changes, field, figures, heading, link, muted, named, notice, table, wholeList } from "./widgets.js";

const deadLetterSetting = "errors.deadletterqueue.topic.name";

/** @type {Fields} */
const states = { available: "Available", acquired: "Acquired", waiting: "Waiting for a retry", archiving: "Becoming a dead letter", blocked: "Blocked" };

/** @param {string} group */
const remove = (group) => ask("Delete the group", h("p", {}, "The delivery state of ", named(group), " will be deleted. This cannot be undone."), "Delete", async () => {
  const done = await post("delete-group", { group });
  location.assign(address("groups"));
  return done;
});

/** @param {RedriveTally} tally */
const leftOut = ({ unfinished, notFailed, expired, rejected, hasMore }) => [
  unfinished > 0 && `${count(unfinished)} in the queue already`,
  notFailed > 0 && `${count(notFailed)} no longer marked as failed`,
  expired > 0 && `${count(expired)} whose original is gone (martlet groups redrive can copy them)`,
  rejected > 0 && `${count(rejected)} whose partition has too many unfinished records`,
  hasMore && "further dead letters that were not read",
].filter(Boolean).join("; ");

/** @param {string} group */
function redrive(group) {
  /** @param {Fields} fields */
  const filters = ({ topic, key, contains, from }) =>
    ({ group, topic: topic || undefined, key: key || undefined, contains: contains || undefined, from: from ? new Date(from).toJSON() : undefined });
  askWithPreview("Redrive dead letters", {
    fields: () => [
      h("p", {}, "The original records are delivered to this group again. No other group receives them."),
      field("Original topic, or topic:0,1", { name: "topic", placeholder: "all" }),
      field("Key", { name: "key", placeholder: "any" }),
      field("Value contains", { name: "contains" }),
      field("Failed since (local time)", { name: "from", type: "datetime-local", step: 1 }),
      field("Maximum number of records", { name: "max", type: "number", min: 1, placeholder: "all" }),
      field("Records per second", { name: "rate", type: "number", min: 1, placeholder: "no limit" }),
    ],
    async load(fields) {
      /** @type {RedriveTally} */
      const tally = await get("redrive-preview", { ...filters(fields), max: fields.max });
      if (!tally.redriven) throw new Problem(400, `there is nothing to redrive: ${leftOut(tally) || "no dead letter matches"}`);
      return tally;
    },
    describe: (tally) => [
      h("p", {}, `${counted(tally.redriven, "record")} from `, named(tally.deadLetterTopic), " will be delivered again."),
      leftOut(tally) && notice("warn", `Left out: ${leftOut(tally)}.`),
    ],
    verb: (tally) => `Redrive ${counted(tally.redriven, "record")}`,
    apply: (tally, fields) => post("redrive", { ...filters(fields), max: tally.redriven, rate: Number(fields.rate) || undefined }),
  });
}

/** @param {QueuePage} group */
const progress = ({ partitions }) => wholeList("Partitions", partitions, (row) => `${row.topic} ${row.partition}`, [
  { head: "Topic", sort: "topic", by: (row) => row.topic, cell: (row) => link("topic", row.topic) },
  { head: "Partition", sort: "partition", by: (row) => row.partition, cell: (row) => row.partition },
  { head: "Lag", sort: "lag", by: (row) => row.lag, isNumber: true, cell: (row) => (row.error ? badge("bad", "unavailable") : count(row.lag)) },
  { head: "Oldest", sort: "age", by: (row) => row.ageMs, isNumber: true, cell: (row) => span(row.ageMs) },
  { head: "Start offset", isNumber: true, cell: (row) => count(row.startOffset) },
  { head: "Acquired", sort: "acquired", by: (row) => row.acquired, isNumber: true, cell: (row) => count(row.acquired) },
  { head: "Waiting", sort: "waiting", by: (row) => row.waiting, isNumber: true, cell: (row) => count(row.waiting) },
  { head: "Failed", sort: "failed", by: (row) => row.failed, isNumber: true, cell: (row) => count(row.failed) },
], { name: "partitions", order: "topic" });

/** @param {QueuePage} group */
function unfinished({ partitions, members }) {
  const clients = new Map(members.map(({ id, client, host }) => [id, client + host]));
  const rows = partitions.flatMap(({ topic, partition, unfinished = [] }) => unfinished.map((row) => ({ ...row, place: `${topic}-${partition}` })));
  return [
    wholeList("Unfinished records", rows, (row) => `${row.place} ${row.firstOffset}`, [
      { head: "Partition", sort: "partition", by: (row) => row.place, cell: (row) => named(row.place) },
      { head: "Offsets", cell: (row) => (row.firstOffset === row.lastOffset ? row.firstOffset : `${row.firstOffset}–${row.lastOffset}`) },
      { head: "State", sort: "state", by: (row) => row.state, cell: (row) => [states[row.state] ?? row.state, row.blockedBy !== undefined && ` by offset ${row.blockedBy}`] },
      { head: "Deliveries", sort: "deliveries", by: (row) => row.deliveryCount, isNumber: true, cell: (row) => row.deliveryCount },
      { head: "Due", sort: "due", by: (row) => row.dueAtMs, cell: (row) => time(row.dueAtMs ?? -1) },
      { head: "Holder", isWide: true, cell: (row) => (row.member ? named(clients.get(row.member) ?? row.member) : "–") },
    ], { name: "unfinished", order: "partition" }),
    rows.length > 0 && h("p.muted", {}, "These are the oldest of each partition. ", h("code", {}, "martlet groups unfinished"), " lists the others."),
  ];
}

/** @param {QueuePage} group @param {string} name @param {Welcome} welcome */
export function queueView(group, name, welcome) {
  const { partitions, members, settings, may } = group;
  const errors = new Set(partitions.flatMap((row) => row.deadLetterError ?? []));
  return [
    heading(named(name), [stateBadge(group.state), ` ${counted(members.length, "member")} · share group · coordinated by node ${group.coordinator}`],
      changes(welcome,
        may.includes("Read") && !!settings?.[deadLetterSetting] && button("Redrive dead letters", () => redrive(name)),
        may.includes("Read") && button("Reset offsets", () => resetOffsets(name, group)),
        may.includes("Delete") && button("Delete group", () => remove(name), { class: "danger" }))),
    [...errors].map((cause) => notice("bad", sentence(`dead letters cannot be written: ${cause}`))),
    figures({
      Lag: count(group.lag),
      "Oldest unfinished": span(group.ageMs),
      Acquired: count(sum(partitions.map((row) => row.acquired))),
      "Waiting for a retry": count(sum(partitions.map((row) => row.waiting))),
      Failed: count(sum(partitions.map((row) => row.failed))),
    }),
    card("Partitions", progress(group)),
    card("Unfinished records", unfinished(group)),
    card("Members", wholeList("Members", members, (member) => member.id, [
      { head: "Client", sort: "client", by: (member) => member.client, cell: (member) => named(member.client) },
      { head: "Host", sort: "host", by: (member) => member.host, cell: (member) => named(member.host) },
      { head: "Member", isWide: true, cell: (member) => muted(named(member.id)) },
    ], { name: "members", order: "client" })),
    settings && card("Settings", table("Settings", Object.entries(settings).sort(), ([key]) => key, [
      { head: "Setting", cell: ([key]) => named(key) },
      { head: "Value", cell: ([key, value]) => (key === deadLetterSetting ? link("topic", value) : named(value)) },
    ], "All settings have their defaults.")),
  ];
}
