// The first page: the health verdict, what the cluster is doing, its nodes, its moves, and its unhealthy partitions.

import { address } from "./api.js";
import { h, redraw } from "./dom.js";
import { count, sentence, size, span, sum } from "./format.js";
import { badge, card, figures, heading, link, list, muted, notice, replicas, table } from "./widgets.js";

/** Loaded after the first update, so that the verdict does not wait for it.
 * @type {typeof import("./activity.js") | undefined} */
let activity;
let isActivityMissing = false;

/** A bar always shows how much of a limit is used, so a long bar is always bad.
 * @param {string} label @param {number} value @param {number} max */
function gauge(label, value, max) {
  const share = max > 0 ? value / max : 0;
  const tone = share > 0.9 ? "bad" : share > 0.8 ? "warn" : "plain";
  return h(`div.gauge.${tone}`, {}, muted(label), h("span", {}, tone !== "plain" && badge(tone, `${Math.floor(100 * share)}% full`), `${size(value)} of ${size(max)}`),
    h("progress", { max: max || 1, value, "aria-hidden": "true" }));
}

/** @param {string} label @param {Content[]} value */
const fact = (label, ...value) => h("div.gauge", {}, muted(label), h("span", {}, value));

/** @param {ClusterNode} node @param {ClusterPage} page */
function nodeCard(node, { disks, report }) {
  const disk = disks.find((disk) => disk.node === node.id);
  const { memory, certificates } = node;
  return h("section.card", { key: `${node.id}`, "aria-label": `Node ${node.id}` },
    h("div.row", {}, h("h2", {}, h("a", { href: address("node", { name: node.id }) }, `Node ${node.id}`)),
      node.problem ? badge("bad", "Not responding") : badge("good", "Up"), node.isController && badge("plain", "Controller"),
      node.isVoter === true && !node.isController && badge("plain", "Voter"),
      node.state === "drained" && badge("warn", "Drained"), node.state === "leaving" && badge("warn", "Leaving"),
      node.state === "unknown" && badge("plain", "State unknown")),
    h("p.muted", {}, node.address, node.release && ` · release ${node.release}`, certificates[0] && ` · certificate valid until ${certificates[0].endsOn}`),
    node.leads !== undefined && fact("Partitions led", `${count(node.leads)} of ${count(report.partitions)}`),
    fact("Replicas", node.inSync < node.replicas ? badge("bad", `${count(node.replicas - node.inSync)} out of sync`) : badge("good", "in sync"), count(node.replicas)),
    node.storedBytes !== undefined && fact("Size of its replicas", size(node.storedBytes)),
    disk && gauge("Disk", disk.totalBytes - disk.freeBytes, disk.totalBytes),
    memory.length > 0 && [
      gauge("Records in memory", sum(memory.map((share) => share.bytes)), sum(memory.map((share) => share.bytesMax))),
      h("details", {}, h("summary", {}, "Memory by kind"), memory.map((share) => gauge(share.kind, share.bytes, share.bytesMax))),
    ],
    node.problem && h("p.muted", {}, sentence(node.problem)));
}

/** The nodes' cards, under a heading for each rack.
 * @param {ClusterPage} page */
function racks(page) {
  const { nodes } = page.report;
  /** @param {ClusterNode[]} some */
  const cards = (some) => h("div.columns", {}, some.map((node) => nodeCard(node, page)));
  if (nodes.every((node) => node.rack === undefined)) return cards(nodes);
  return [...new Set(nodes.map((node) => node.rack))].sort().map((rack) => {
    const own = nodes.filter((node) => node.rack === rack);
    const name = rack === undefined ? "No rack" : `Rack ${rack}`;
    const leads = own.some((node) => node.leads !== undefined) && ` · leads ${count(sum(own.map((node) => node.leads ?? 0)))} partitions`;
    return h("section.stack", { key: name, "aria-label": name },
      h("div.row", {}, h("h2", {}, name), h("span.muted", {}, size(sum(own.map((node) => node.storedBytes ?? 0))), leads)), cards(own));
  });
}

/** @param {ClusterPage["report"]["survives"]} survives */
function survival(survives) {
  if (!survives) return false;
  const nodes = survives.nodes === 0 ? "no node" : survives.nodes === 1 ? "any one node" : `any ${survives.nodes} nodes`;
  const rack = survives.rack ? ", or of any one rack" : survives.rack === false && survives.nodes > 0 ? ", but not of a rack" : "";
  return h("p.muted", {}, `The cluster survives the loss of ${nodes}${rack} (limited by ${survives.weakest}).`);
}

/** @param {ClusterPage} page */
function verdict({ isWell, isComplete, findings, report }) {
  if (!isComplete && !findings.length && !report.problems.length) return notice("warn", h("strong", {}, "No problem was found, but the check is incomplete."));
  if (isWell) return notice("good", h("strong", {}, "All is well."), " Every node responds, every partition is fully replicated, and nothing is stuck.");
  // The doctor's findings include the report's problems, but they arrive with a later update.
  const shown = findings.length ? findings : report.problems.map(({ text, remedy }) => ({ what: text, advice: remedy }));
  const warnings = report.problems.filter(({ severity }) => severity === "warning").map(({ text }) => text);
  const codes = new Map(report.problems.map(({ text, kind }) => [text, ` [${kind}]`]));
  return shown.map(({ what, advice }) =>
    notice(warnings.includes(what) ? "warn" : "bad", h("strong", {}, sentence(what)), h("p", {}, sentence(advice) + (codes.get(what) ?? ""))));
}

/** @param {ClusterPage} page */
function maintenance({ isComplete, report: { problems, nodes, nodesThatMayStop: ids } }) {
  const which = ids.length === 0 ? "No node" : ids.length === nodes.length ? "Any one node" : `Only node ${ids.join(", ")}`;
  return isComplete && problems.length > 0 && h("p.muted", {}, `${which} may be stopped now.`);
}

/** @type {Fields} */
const MODES = { off: "Replicas move only for a command.", heal: "Dead nodes are replaced.", balance: "Dead nodes are replaced, and the cluster is kept balanced." };

/** When the page first saw each move with at least as many bytes left as now.
 * @type {Map<string, {at: number, left: number, ms?: number}>} */
let progress = new Map();

/** @param {Move} move */
const moveKey = ({ place }) => `${place.topic} ${place.partition} ${place.to}`;

/** Estimates each move's remaining time from its pace so far.
 * @param {Move[]} moves */
function follow(moves) {
  const at = performance.now();
  progress = new Map(moves.flatMap((move) => {
    const left = move.bytesLeft, first = progress.get(moveKey(move));
    if (left === undefined) return [];
    return [[moveKey(move), first && left < first.left ? { ...first, ms: (left * (at - first.at)) / (first.left - left) } : { at, left }]];
  }));
}

/** @param {ClusterPage} page */
function healing({ report: { balanceMode: mode, nodes }, moves, moveCount }) {
  const drained = nodes.filter((node) => node.state === "drained").map((node) => node.id);
  return mode !== undefined && card("Healing and balancing",
    h("p", {}, h("code", {}, `auto.balance.mode=${mode}`), " · ", muted(MODES[mode] ?? "")),
    drained.length > 0 && h("p", {}, badge("warn", "Drained"), ` Node ${drained.join(", ")}. Healing does not replace a drained node, and balancing waits.`),
    table("Moves", moves, moveKey, [
      { head: "Topic", cell: ({ place }) => link("topic", place.topic) },
      { head: "Partition", cell: ({ place }) => place.partition },
      { head: "Nodes", cell: ({ place }) => `${place.from.join(", ")} → ${place.to.join(", ")}` },
      { head: "Reason", isWide: true, cell: ({ place }) => sentence(place.reason) },
      { head: "Left to copy", isNumber: true, cell: ({ bytesLeft }) => size(bytesLeft) },
      { head: "Estimated time", isNumber: true, cell: (move) => span(progress.get(moveKey(move))?.ms) },
    ], "No partition is moving."),
    moveCount > moves.length && h("p.muted", {}, `${count(moveCount - moves.length)} more partitions are moving.`));
}

/** @param {ClusterPage} page */
export function note(page) {
  follow(page.moves);
  import("./activity.js").then((module) => (activity = module).refresh(), () => {
    isActivityMissing = true;
    redraw();
  });
}

/** @param {ClusterPage} page */
export function view(page) {
  const { report, lacking, paging } = page;
  const known = activity?.latest;
  const waiting = h("p.empty.waiting", {}, isActivityMissing ? "This part could not be loaded. Reload the page." : "Loading…");
  return [
    heading("Cluster", [report.clusterID, report.featureLevel !== undefined && ` · feature level ${report.featureLevel}`]),
    h("div.stack.verdict", { role: "status" }, verdict(page), survival(report.survives),
      report.advice !== undefined && h("p.muted", {}, sentence(report.advice.replaceAll("`", ""))), maintenance(page),
      report.note !== undefined && notice("warn", sentence(report.note))),
    figures({
      "Nodes up": `${report.nodes.filter((node) => !node.problem).length} of ${report.nodes.length}`,
      Topics: count(report.topics),
      Partitions: count(report.partitions),
      "Consumer groups": count(known?.groupCount),
      "Size of all topics": size(known?.storedBytes),
    }),
    activity?.problems() ?? false,
    h("div.split", {},
      card("Throughput", activity?.throughput() ?? waiting),
      card("Groups with the most lag", activity?.lagging() ?? waiting)),
    racks(page),
    healing(page),
    lacking.length > 0 && card("Unhealthy partitions",
      list("Unhealthy partitions", lacking, paging, ({ place }) => `${place.topic} ${place.partition}`, [
        { head: "Topic", sort: "topic", cell: ({ place }) => link("topic", place.topic) },
        { head: "Partition", sort: "partition", cell: ({ place }) => place.partition },
        { head: "Missing", sort: "missing", cell: ({ what }) => what },
        { head: "Leader", sort: "leader", cell: ({ place }) => place.leader ?? "none" },
        { head: "Replicas", sort: "replicas", isCounted: true, isWide: true, cell: ({ place }) => replicas(place) },
      ])),
  ];
}
