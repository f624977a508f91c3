// Mirror links: the lag of their topics, where each group runs, and what is not copied.

import { address } from "./api.js";
import { h } from "./dom.js";
import { count, sentence, size, span, sum, visible } from "./format.js";
import { badge, card, figures, heading, link, named, notice, wholeList } from "./widgets.js";

/** @param {number} value It is -1 if the cluster does not know it. */
const known = (value) => (value < 0 ? undefined : value);

/** @param {string} state */
function stateBadge(state) {
  if (["stopped", "on both sides"].includes(state)) return badge("bad", state);
  if (["draining", "yielding", "forced", "waiting", "returning", "reverting"].includes(state)) return badge("warn", state);
  return badge(["mirroring", "copying", "moved", "promoted"].includes(state) ? "good" : "plain", state);
}

/** @type {Column<MirrorLag>[]} */
const lagColumns = [
  { head: "Lag", sort: "lag", by: (row) => row.lagRecords, isNumber: true, cell: (row) => count(known(row.lagRecords)) },
  { head: "Lag time", sort: "time", by: (row) => row.lagMilliseconds, isNumber: true, cell: (row) => span(known(row.lagMilliseconds)) },
];

/** @param {MirrorLink} mirror */
function summary({ topics, groups, findings, bytesPerSecond }) {
  const measured = topics.filter((topic) => topic.lagRecords >= 0);
  return [
    figures({
      Topics: count(topics.length),
      Lag: count(measured.length > 0 ? sum(measured.map((topic) => topic.lagRecords)) : undefined),
      "Lag time": span(known(topics.reduce((most, topic) => Math.max(most, topic.lagMilliseconds), -1))),
      "Groups moved": `${count(groups.filter((group) => group.state === "moved").length)} of ${count(groups.length)}`,
      "Rate limit": bytesPerSecond > 0 ? `${size(bytesPerSecond)}/s` : "none",
    }),
    findings.map(({ severity, text, remedy }) => {
      const content = [text, remedy].filter(Boolean).map(sentence).join(" ").split("`").map((part, index) => (index % 2 ? h("code", {}, part) : part));
      return severity === "note" ? h("p.muted", {}, content) : notice(severity === "blocker" ? "bad" : "warn", content);
    }),
  ];
}

/** @param {MirrorLink} mirror */
const origin = ({ state, bootstrap, sourceError, forwardsWrites }) =>
  [sourceError ? badge("bad", "source unavailable") : stateBadge(state), ` from ${visible(bootstrap.join(", "))}`, !forwardsWrites && ", read-only"];

/** @param {MirrorLink} mirror */
const topicsCard = ({ name, topics }) => card("Topics", wholeList("Mirrored topics", topics, (row) => row.name, [
  { head: "Topic", sort: "name", by: (row) => row.name, cell: (row) => link("topic", row.name) },
  { head: "State", sort: "state", by: (row) => row.state, cell: (row) => stateBadge(row.state) },
  {
    head: "Partitions", sort: "partitions", by: (row) => row.partitionCount, isNumber: true,
    cell: (row) => h("a", { href: address("mirrors", { name, topic: row.name }), "aria-label": `Partitions of ${row.name}` }, count(row.partitionCount)),
  },
  ...lagColumns,
], { name: "topics", order: "name" }));

/** @param {MirrorTopic} topic */
const partitionsCard = ({ name, partitions }) => card(`Partitions of ${name}`, wholeList("Partitions", partitions, (row) => `${row.partition}`, [
  { head: "Partition", sort: "partition", by: (row) => row.partition, cell: (row) => row.partition },
  { head: "Next offset", sort: "end", by: (row) => row.endOffset, isNumber: true, cell: (row) => count(known(row.endOffset)) },
  { head: "On the source", sort: "source", by: (row) => row.sourceEndOffset, isNumber: true, cell: (row) => count(known(row.sourceEndOffset)) },
  { head: "Promoted at", sort: "promoted", by: (row) => row.promotionOffset, isNumber: true, cell: (row) => count(known(row.promotionOffset)) },
  ...lagColumns,
  { head: "Problem", sort: "problem", by: (row) => row.problem, isWide: true, cell: (row) => visible(row.problem) },
], { name: "partitions", order: "partition" }));

/** @param {MirrorLink} mirror */
const groupsCard = ({ groups }) => card("Groups", wholeList("Groups", groups, (row) => row.name, [
  { head: "Group", sort: "name", by: (row) => row.name, cell: (row) => link("group", row.name) },
  { head: "State", sort: "state", by: (row) => row.state, cell: (row) => stateBadge(row.state) },
  { head: "Members on the source", sort: "members", by: (row) => row.sourceMembers.length, isWide: true, cell: (row) => visible(row.sourceMembers.join(", ")) },
  { head: "Detail", sort: "detail", by: (row) => row.detail, isWide: true, cell: (row) => visible(row.detail) },
], { name: "groups", order: "name" }));

/** @param {MirrorsPage} page @param {Fields} query */
export function view({ links }, query) {
  if (links.length === 1) {
    const [mirror] = links;
    const opened = mirror.topics.filter((topic) => topic.name === query.topic);
    return [heading(["Mirror ", named(mirror.name)], origin(mirror)), summary(mirror), opened.map(partitionsCard), topicsCard(mirror), groupsCard(mirror)];
  }
  return [
    heading("Mirrors", "Links that copy another cluster's topics with the same offsets."),
    links.length === 0 && card("No links", h("p", {}, "Create one with ", h("code", {}, "martlet mirror create NAME --from HOST:PORT --topics REGEX"), ".")),
    links.map((mirror) => h("section.stack", { key: mirror.name }, h("h2", {}, link("mirrors", mirror.name)), h("p", {}, origin(mirror)), summary(mirror))),
  ];
}
