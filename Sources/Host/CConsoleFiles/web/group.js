// One consumer group: who reads what, how far behind, and why it has rebalanced.

import { address, post } from "./api.js";
import { deleteOffsets } from "./deletion.js";
import { h } from "./dom.js";
import { count, counted, sentence, span, time, visible } from "./format.js";
import { stateBadge } from "./groups.js";
import { record } from "./history.js";
import { lagChart, loadPastLag } from "./offset-history.js";
import { lagAge, lagCount, lagMark, lagNotes, picture } from "./picture.js";
import { queueView } from "./queue.js";
import { resetOffsets } from "./reset.js";
import { heldBackCard } from "./transactions.js";
import { ask, badge, button, card, changes, heading, link, muted, named, notice, table, wholeList } from "./widgets.js";

/** @param {string} group */
const remove = (group) => ask("Delete the group", h("p", {}, "The committed offsets of ", named(group), " will be deleted. Its offset history can restore them while it is retained."), "Delete", async () => {
  const done = await post("delete-group", { group });
  location.assign(address("groups"));
  return done;
});

/** @param {Rebalance} rebalance */
function course({ waitsFor, members, joinMilliseconds, syncMilliseconds, lastToJoin }) {
  if (waitsFor) return `in progress for ${span(joinMilliseconds)}, waiting for ${waitsFor.join(", ") || "more members to join"}`;
  if (!members) return "the group was left without members";
  const assigned = syncMilliseconds === undefined ? "not assigned" : `assigned after another ${span(syncMilliseconds)}`;
  const last = members > 1 && lastToJoin ? `; last to join was ${lastToJoin}` : "";
  return `formed after ${span(joinMilliseconds)} with ${counted(members, "member")}, ${assigned}${last}`;
}

/** The same for a consumer group or a streams group.
 * @param {Rebalance} rebalance */
function reconciliation({ type, generation, waitsFor, members, joinMilliseconds, syncMilliseconds, lastToJoin }) {
  if (generation === undefined) return `in progress for ${span(joinMilliseconds)}, waiting for the target assignment`;
  if (!members) return "the group was left without members";
  const assigned = `assigned after ${span(joinMilliseconds)} to ${counted(members, "member")}`;
  const items = type === "streams" ? "tasks" : "partitions";
  if (waitsFor) return `${assigned}; waiting for ${waitsFor.length ? `${waitsFor.join(", ")} to revoke ${items}` : `members to take their ${items}`}`;
  if (syncMilliseconds === undefined) return `${assigned}; replaced before all members had reconciled`;
  return `${assigned}; reconciled after another ${span(syncMilliseconds)}${members > 1 && lastToJoin ? `, last was ${lastToJoin}` : ""}`;
}

/** With the ids of members as short as in the picture.
 * @param {string} text */
const brief = (text) => sentence(text.replace(/-[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{6}/g, "…"));

/** @param {GroupPage} group */
function story({ rebalances, advice }) {
  if (!rebalances.length) return h("p.empty", {}, "No rebalance is on record.");
  return [
    advice.map((text) => notice("warn", sentence(text))),
    h("ol.story", { tabindex: 0, "aria-label": "Rebalances, the newest first" }, rebalances.map((rebalance) => h("li", {},
      h("strong", {}, rebalance.waitsFor ? "In progress " : `${rebalance.type === "classic" ? "Generation" : "Epoch"} ${rebalance.generation} `),
      muted(time(rebalance.begunAtMilliseconds)),
      rebalance.causes.map((cause, index) => h("p", {}, brief(`${index ? "then" : "because"} ${cause.words}`))),
      h("p.muted", {}, brief((rebalance.type === "classic" ? course : reconciliation)(rebalance)))))),
  ];
}

/** @param {GroupPage} group */
function offsets({ partitions }) {
  return [
    wholeList("Offsets", partitions, (row) => `${row.topic} ${row.partition}`, [
      { head: "Topic", sort: "topic", by: (row) => row.topic, cell: (row) => link("topic", row.topic) },
      { head: "Partition", sort: "partition", by: (row) => row.partition, cell: (row) => row.partition },
      { head: "Lag", sort: "lag", by: (row) => row.lag, isNumber: true, cell: (row) => [row.lost && badge("bad", `${count(row.lost)} deleted unread`), lagMark(row.lag, row.lagIsEstimate)] },
      { head: "Time behind", sort: "age", by: (row) => row.ageMs, isNumber: true, cell: lagAge },
      { head: "Committed", sort: "committed", by: (row) => row.committed, isNumber: true, cell: (row) => count(row.committed) },
      { head: "End", sort: "end", by: (row) => row.logEnd, isNumber: true, cell: (row) => (row.unavailable ? badge("bad", "unavailable") : count(row.logEnd)) },
      { head: "Member", sort: "member", by: (row) => row.member, isWide: true, cell: (row) => [row.revoking && badge("warn", "to revoke"), muted(row.member ? named(row.member) : "unassigned")] },
    ], { name: "offsets", order: "topic" }),
  ];
}

/** A member's tasks of one role, and those that it has yet to revoke or to receive.
 * @param {string[]} current @param {string[]} target */
function taskList(current, target) {
  const [has, wanted] = [new Set(current), new Set(target)];
  const [revoking, awaited] = [current.filter((task) => !wanted.has(task)), target.filter((task) => !has.has(task))];
  return [
    visible(current.join(" ")) || muted("none"),
    revoking.length > 0 && h("div", {}, badge("warn", "to revoke"), " ", visible(revoking.join(" "))),
    awaited.length > 0 && h("div", {}, badge("plain", "waits for"), " ", visible(awaited.join(" "))),
  ];
}

/** @param {GroupPage} group */
function tasks({ members }) {
  const rows = members.flatMap((member) => (member.streams ? { ...member, ...member.streams } : []));
  return wholeList("Tasks", rows, (row) => row.id, [
    { head: "Process", sort: "process", by: (row) => row.process, cell: (row) => [named(row.process), row.endpoint && h("div", {}, muted(named(row.endpoint)))] },
    { head: "Member", sort: "member", by: (row) => row.client, cell: (row) => [named(row.client), muted(" …", named(row.id.slice(-6)))] },
    { head: "Active", isWide: true, cell: (row) => taskList(row.tasks.active, row.targetTasks.active) },
    { head: "Standby", isWide: true, cell: (row) => taskList(row.tasks.standby, row.targetTasks.standby) },
  ], { name: "tasks", order: "process" });
}

/** @param {Subtopology[]} subtopologies */
function topology(subtopologies) {
  /** @param {string[]} topics */
  const links = (topics) => (topics.length ? topics.map((topic) => h("div", {}, link("topic", topic))) : muted("none"));
  return table("Subtopologies", subtopologies, (row) => row.id, [
    { head: "Subtopology", cell: (row) => named(row.id) },
    { head: "Reads", isWide: true, cell: (row) => links([...row.sourceTopics, ...row.repartitionSourceTopics]) },
    { head: "Repartitions into", isWide: true, cell: (row) => links(row.repartitionSinkTopics) },
    { head: "Changelogs", isWide: true, cell: (row) => links(row.changelogTopics) },
  ]);
}

/** @param {GroupPage | QueuePage} group @param {Fields} query */
export function note(group, query) {
  record(`lag ${query.name}`, group.lag);
  if (group.type !== "share") loadPastLag(query);
}

/** @param {GroupPage | QueuePage} group @param {Fields} query @param {Welcome} welcome */
export function view(group, { name }, welcome) {
  if (group.type === "share") return queueView(group, name, welcome);
  const facts = [
    counted(group.members.length, "member"),
    group.type !== "classic" && `${group.type} protocol`,
    group.type === "classic" && group.protocolType && group.protocolType !== "consumer" && `protocol ${group.protocolType}`,
    group.assignor && `assignor ${group.assignor}`,
    group.generation && `${group.type === "classic" ? "generation" : "epoch"} ${group.generation}`,
    `coordinated by node ${group.coordinator}`,
  ];
  return [
    heading(named(name), [stateBadge(group.state), " ", visible(facts.filter(Boolean).join(" · "))],
      button("Offset history", () => location.assign(address("offset-history", { name }))),
      changes(welcome,
        group.may.includes("Read") && button("Reset offsets", () => resetOffsets(name, group)),
        group.may.includes("Delete") && button("Delete offsets", () => deleteOffsets(name, group), { class: "danger" }),
        group.may.includes("Delete") && button("Delete group", () => remove(name), { class: "danger" }))),
    heldBackCard(group.heldBack),
    h("div.split", {},
      card("Partition assignment", picture(group)),
      h("div.stack", {},
        card("Lag over time",
          h("p", {}, h("span.figure", {}, lagCount(group.lag, group.lagIsEstimate)), muted(" records"),
            group.ageMs !== undefined && [muted(" and "), h("span.figure", {}, lagAge(group))], muted(" behind")),
          lagNotes([group]), lagChart(name)),
        card("Rebalances", story(group)))),
    group.subtopologies && [card("Tasks", tasks(group)), card("Topology", topology(group.subtopologies))],
    card("Offsets", offsets(group)),
  ];
}
