// The settings of a topic or a node, those that somebody has set first.

import { h } from "./dom.js";
import { size, span } from "./format.js";
import { badge, button, filter, muted, wholeList } from "./widgets.js";

/** By Kafka's numbers (KIP-226).
 * @type {Record<number, string>} */
const sources = { 1: "this topic", 2: "this node", 3: "all nodes", 4: "node startup" };

/** @param {Setting} setting */
function inWords({ name, value }) {
  const number = Number(value);
  if (!Number.isSafeInteger(number) || number < 1000) return "";
  return name.endsWith(".ms") ? span(number) : name.endsWith(".bytes") ? size(number) : "";
}

/** The reference puts names between backticks.
 * @param {string} text */
const withCode = (text) => text.split("`").map((part, index) => (index % 2 ? h("code", {}, part) : part));

/** @param {Setting} setting */
const described = ({ name, meaning, hasEffect }) =>
  [h("code", {}, name), " ", !hasEffect && badge("warn", "no effect"), meaning && h("p.meaning", {}, withCode(meaning))];

/** @param {Setting[]} settings @param {Fields} query @param {(setting: Setting) => void} [edit] */
export function settingsTable(settings, query, edit) {
  const wanted = query.search?.toLowerCase() ?? "";
  const rows = settings.filter(({ name, meaning = "" }) => `${name} ${meaning}`.toLowerCase().includes(wanted));
  /** @type {Column<Setting>[]} */
  const columns = [
    { head: "Name", sort: "name", by: ({ name }) => name, cell: described },
    { head: "Value", cell: (setting) => [h("code", {}, setting.value ?? "–"), " ", muted(inWords(setting))] },
    {
      head: "Source", sort: "source", by: ({ source, hasEffect }) => 2 * source + Number(!hasEffect),
      cell: ({ source }) => (sources[source] ? badge("plain", sources[source]) : muted("default")),
    },
  ];
  if (edit) columns.push({ head: "Change", isAction: true, cell: (setting) => button("Edit", () => edit(setting), { "aria-label": `Edit ${setting.name}` }) });
  return [
    h("div.filters", {}, filter("Find a setting")),
    wholeList("Settings", rows, (setting) => setting.name, columns, { name: "settings", order: "source", size: Math.max(1, rows.length) }),
  ];
}
