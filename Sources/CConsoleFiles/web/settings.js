// The settings of a topic or a node, those that somebody has set first.

import { h } from "./dom.js";
import { size, span } from "./format.js";
import { badge, button, filter, muted, table } from "./widgets.js";

/** By Kafka's numbers (KIP-226).
 * @type {Record<number, string>} */
const sources = { 1: "this topic", 2: "this node", 3: "all nodes", 4: "node startup" };

/** @param {Setting} setting */
function inWords({ name, value }) {
  const number = Number(value);
  if (!Number.isSafeInteger(number) || number < 1000) return "";
  return name.endsWith(".ms") ? span(number) : name.endsWith(".bytes") ? size(number) : "";
}

/** @param {Setting[]} settings @param {Fields} query @param {(setting: Setting) => void} [edit] */
export function settingsTable(settings, query, edit) {
  const rows = settings.filter((setting) => setting.name.includes(query.search?.toLowerCase() ?? "")).sort((a, b) => a.source - b.source);
  /** @type {Column<Setting>[]} */
  const columns = [
    { head: "Name", cell: (setting) => h("code", {}, setting.name) },
    { head: "Value", cell: (setting) => [h("code", {}, setting.value ?? "–"), " ", muted(inWords(setting))] },
    { head: "Source", cell: ({ source }) => (sources[source] ? badge("plain", sources[source]) : muted("default")) },
  ];
  if (edit) columns.push({ head: "Change", cell: (setting) => button("Edit", () => edit(setting), { "aria-label": `Edit ${setting.name}` }) });
  return [h("div.filters", {}, filter("Find a setting")), table("Settings", rows, (setting) => setting.name, columns)];
}
