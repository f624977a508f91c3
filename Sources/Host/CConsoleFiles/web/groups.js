// The list of consumer groups. The node searches and sorts it, and sends one page.

import { address } from "./api.js";
import { h } from "./dom.js";
import { count, counted, span, sum } from "./format.js";
import { record, series, sparkline } from "./history.js";
import { lagAge, lagMark, lagNotes } from "./picture.js";
import { badge, choice, filter, heading, link, list, muted } from "./widgets.js";

/** @type {Fields} */
const states = {
  Stable: "Stable", PreparingRebalance: "Preparing a rebalance", CompletingRebalance: "Completing a rebalance",
  Assigning: "Assigning", Reconciling: "Reconciling", NotReady: "Not ready", Empty: "Empty",
};

/** @param {string} state */
export const stateBadge = (state) => badge(state === "Stable" ? "good" : state in states && state !== "Empty" ? "warn" : "plain", states[state] ?? state);

/** @param {GroupRow} group */
const someTopics = ({ topics = [] }) =>
  [topics.slice(0, 3).map((topic, index) => [index > 0 && ", ", link("topic", topic)]), topics.length > 3 && muted(` and ${topics.length - 3} more`)];

/** The lag in one topic has its own history.
 * @param {GroupRow} group @param {string} [topic] */
const lagSeries = (group, topic) => (topic === undefined ? `lag ${group.name}` : `lag-in ${topic} ${group.name}`);

/** @param {GroupRow} group @param {string} [topic] */
export const lagCell = (group, topic) => [lagMark(group.lag, group.lagIsEstimate), sparkline(series(lagSeries(group, topic)))];

/** @param {GroupsPage} page @param {string} empty */
export const groupsTable = ({ groups, paging, ageMs, topic }, empty) => [
  list("Groups", groups, paging, (group) => group.name, [
    { head: "Group", sort: "name", cell: (group) => link("group", group.name) },
    { head: topic === undefined ? "Lag" : "Lag in this topic", sort: "lag", isNumber: true, cell: (group) => lagCell(group, topic) },
    { head: "Time behind", isNumber: true, cell: lagAge },
    { head: "State", sort: "state", cell: (group) => stateBadge(group.state) },
    { head: "Protocol", sort: "type", cell: (group) => muted(group.type) },
    { head: "Members", sort: "members", isNumber: true, cell: (group) => count(group.members) },
    { head: "Topics", sort: "topics", cell: someTopics },
  ], empty),
  lagNotes(groups),
  ageMs > 5000 && h("p.muted", {}, `The rows are live. The list of groups and its order are ${span(ageMs)} old.`),
];

/** @param {GroupsPage} page */
export function note({ groups, topic }) {
  for (const group of groups) record(lagSeries(group, topic), group.lag);
}

/** @param {GroupsPage} page @param {Fields} query */
export function view(page, { search }) {
  const total = sum(Object.values(page.states));
  const options = Object.entries(states).map(([state, label]) => [state, `${label} (${count(page.states[state] ?? 0)})`]);
  return [
    heading("Groups", counted(total, "consumer group")),
    h("div.card", {},
      h("div.filters", {},
        filter("Find a group"),
        choice("State", "state", { "": "Any", ...Object.fromEntries(options) })),
      groupsTable(page, total ? "No group matches." : "There are no consumer groups that you are authorized to see."),
      !!search && !page.groups.some((group) => group.name === search) &&
        h("p.muted", {}, "Was it deleted? ", h("a", { href: address("offset-history", { name: search }) }, "Open its offset history"), ".")),
  ];
}
