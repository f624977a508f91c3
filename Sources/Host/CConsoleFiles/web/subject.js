// One subject of the schema registry, with two of its versions side by side.

import { address, varied } from "./api.js";
import { h } from "./dom.js";
import { count, visible } from "./format.js";
import { registerVersion } from "./register.js";
import { language } from "./schemas.js";
import { badge, button, card, changes, figures, heading, link, named, select, table, valueOf } from "./widgets.js";

/** @param {string | undefined} text @param {string} tag */
const line = (text, tag) => (text === undefined ? h("span") : h(tag, {}, visible(text.replace(/\t/g, "  "))));

/** @param {SubjectPage} page */
function comparison({ shown, other, lines }) {
  const titles = (other ? [other, shown] : [shown]).map(({ number, id }) => h("h2", {}, `Version ${number}, id ${id}`));
  const body = lines.map((row) => (!other ? line(row.new, "span")
    : row.old === row.new ? [line(row.old, "span"), line(row.new, "span")] : [line(row.old, "del.bad"), line(row.new, "ins.good")]));
  return h(other ? "div.schema.compared" : "div.schema", {}, titles, body);
}

/** @param {SubjectPage} page @param {Fields} _query @param {Welcome} welcome */
export function view(page, _query, welcome) {
  const { subject, shown, other } = page;
  const numbers = [...subject.versions, shown.number, other?.number ?? shown.number];
  const versions = Object.fromEntries(numbers.map((number) => [number, `Version ${number}${subject.versions.includes(number) ? "" : " (deleted)"}`]));
  /** @param {string} label @param {string} key @param {number} value @param {Fields} options */
  const pick = (label, key, value, options) => select(label, { value, onchange: (event) => location.replace(varied({ [key]: valueOf(event) })) }, options);
  return [
    heading(named(subject.name), [badge("plain", subject.compatibility), subject.topic && [" Topic ", link("topic", subject.topic)]],
      changes(welcome, button("Register a new version", () => registerVersion(subject.name, shown.number), { class: "primary" }))),
    figures({ Type: language(subject), Versions: count(subject.versions.length), "Latest id": subject.id ?? "–" }),
    h("div.card", {},
      h("div.pair", {}, pick("Compare with", "with", other?.number ?? 0, { 0: "Nothing", ...versions }), pick("Show", "version", shown.number, versions)),
      comparison(page)),
    shown.references.length > 0 && card(`References of version ${shown.number}`, table("References", shown.references, (row) => row.name, [
      { head: "Name", cell: (row) => named(row.name) },
      { head: "Subject", cell: (row) => h("a", { href: address("subject", { name: row.subject, version: row.version, with: 0 }) }, named(row.subject)) },
      { head: "Version", isNumber: true, cell: (row) => row.version },
    ])),
  ];
}
