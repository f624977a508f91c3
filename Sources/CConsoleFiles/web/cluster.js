// The first page: whether all is well, the nodes, and what lacks.

import { address } from "./api.js";
import { h } from "./dom.js";
import { count, sentence, size, sum } from "./format.js";
import { badge, card, figures, heading, link, muted, notice, pager, replicas, table } from "./widgets.js";

/** @param {string} label @param {number} value @param {number} max @param {(value: number) => string} format */
function gauge(label, value, max, format, isBudget = true) {
  const isFull = isBudget && max > 0 && value > max * 0.9;
  return h("div.gauge", {}, muted(label), h("span", {}, isFull && badge("warn", "nearly full"), `${format(value)} of ${format(max)}`),
    h("progress", { max: max || 1, value, "aria-hidden": "true" }));
}

/** @param {ClusterNode} node @param {ClusterPage} page */
function nodeCard(node, { disks, report }) {
  const disk = disks.find((disk) => disk.node === node.id);
  const { memory, certificates } = node;
  return h("section.card", { key: `${node.id}`, "aria-label": `Node ${node.id}` },
    h("div.row", {}, h("h2", {}, h("a", { href: address("node", { name: node.id }) }, `Node ${node.id}`)),
      node.problem ? badge("bad", "Not responding") : badge("good", "Up"), node.isController && badge("plain", "Controller"),
      node.state === "drained" && badge("warn", "Drained"), node.state === "leaving" && badge("warn", "Leaving"),
      node.state === "unknown" && badge("plain", "State unknown")),
    h("p.muted", {}, node.address, node.release && ` · release ${node.release}`, node.rack && ` · rack ${node.rack}`, certificates[0] && ` · certificate valid until ${certificates[0].endsOn}`),
    node.leads !== undefined && gauge("Partitions led", node.leads, report.partitions, count, false),
    gauge("Replicas in sync", node.inSync, node.replicas, count, false),
    disk && gauge("Disk", disk.totalBytes - disk.freeBytes, disk.totalBytes, size),
    memory.length > 0 && [
      gauge("Records in memory", sum(memory.map((share) => share.bytes)), sum(memory.map((share) => share.bytesMax)), size),
      h("details", {}, h("summary", {}, "Memory by kind"), memory.map((share) => gauge(share.kind, share.bytes, share.bytesMax, size))),
    ],
    node.problem && h("p.muted", {}, sentence(node.problem)));
}

/** @param {ClusterPage} page */
function verdict({ isWell, isComplete, findings, report }) {
  if (isWell && !isComplete) return notice("good", h("strong", {}, "All is well as far as could be checked."));
  if (isWell) return notice("good", h("strong", {}, "All is well."), " Every node responds, every partition is fully replicated, and nothing is stuck.");
  // The findings include the report's problems, unless the cluster recovered between the two.
  const shown = findings.length ? findings : report.problems.map(({ text, remedy }) => ({ what: text, advice: remedy }));
  const warnings = report.problems.filter(({ severity }) => severity === "warning").map(({ text }) => text);
  return shown.map(({ what, advice }) => notice(warnings.includes(what) ? "warn" : "bad", h("strong", {}, sentence(what)), h("p", {}, sentence(advice))));
}

/** @param {ClusterPage} page */
export function view(page) {
  const { report, disks, lacking, paging } = page;
  return [
    heading("Cluster", [report.clusterID, report.featureLevel !== undefined && ` · feature level ${report.featureLevel}`]),
    h("div.stack", { role: "status" }, verdict(page), report.note !== undefined && notice("warn", sentence(report.note))),
    figures({
      "Nodes up": `${report.nodes.filter((node) => !node.problem).length} of ${report.nodes.length}`,
      Topics: count(report.topics),
      Partitions: count(report.partitions),
      "Records on all disks": size(disks.length ? sum(disks.map((disk) => disk.recordBytes)) : undefined),
    }),
    h("div.columns", {}, report.nodes.map((node) => nodeCard(node, page))),
    lacking.length > 0 && card("Unhealthy partitions",
      table("Unhealthy partitions", lacking, ({ place }) => `${place.topic} ${place.partition}`, [
        { head: "Topic", cell: ({ place }) => link("topic", place.topic) },
        { head: "Partition", cell: ({ place }) => place.partition },
        { head: "Missing", cell: ({ what }) => what },
        { head: "Leader", cell: ({ place }) => place.leader ?? "none" },
        { head: "Replicas", cell: ({ place }) => replicas(place) },
      ]),
      pager(paging)),
  ];
}
