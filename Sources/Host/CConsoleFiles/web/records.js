// The records tab of a topic. Records are read once and stay as they are, unless the newest are followed.

import { Problem, address, get, route, varied } from "./api.js";
import { h, redraw } from "./dom.js";
import { counted, sentence, size } from "./format.js";
import { exportDialog } from "./record-export.js";
import { formatChoice, keyPreview, preciseTime, transactionBadge, valuePreview } from "./record-text.js";
import { inspect, sent } from "./record.js";
import { button, choice, filter, muted, notice, table } from "./widgets.js";

const types = {
  "": "Automatic", raw: "Not decoded", int16: "16-bit integer", int32: "32-bit integer", int64: "64-bit integer", uint32: "32-bit unsigned",
  uint64: "64-bit unsigned", float: "Float", double: "Double", uuid: "UUID",
};
/** It stays true, so that the panel does not close while its last filter is being cleared. */
let hasUsedMore = false;
/** @type {{subject: string, request: AbortController, page?: RecordsPage, problem?: Problem} | undefined} */
let read;
addEventListener("reload", forget);
addEventListener("hashchange", () => route().page === "topic" || forget());

/** A search that goes on would keep the node busy, and one of the six connections that a browser has to it. */
function forget() {
  read?.request.abort();
  read = undefined;
}

/** What was read for a query so far; begins to read if it is new.
 * @param {Fields} query */
function reading(query) {
  const subject = address("records", query);
  if (read?.subject === subject) return read;
  forget();
  /** @type {NonNullable<typeof read>} */
  const begun = (read = { subject, request: new AbortController() });
  get("records", sent(query), begun.request.signal)
    .then((page) => (begun.page = /** @type {RecordsPage} */ (page)), (error) => (begun.problem = Problem.of(error)))
    .then(() => read === begun && redraw());
  return begun;
}

/** @param {RecordsPage} page @param {Fields} query @param {Welcome} welcome */
function results(page, query, welcome) {
  const { records, next, searched, undecoded, undecodedReason, notes } = page;
  const isBackwards = !["oldest", "offset", "time"].includes(query.from);
  const isSearch = !!(query.search || query.key || query.header || query.field);
  const goOn = () => location.assign(varied({ from: isBackwards ? undefined : query.from, next: next?.join("_") }));
  /** @param {FoundRecord} record */
  const open = (record) => () => inspect(page, record, query, welcome);
  return [
    h("div.stack.record-notes", {},
      notes.map((note) => notice("warn", sentence(note))),
      undecoded > 0 && notice("warn", sentence(`the filter skipped ${counted(undecoded, "record")} that it could not decode. The first: ${undecodedReason}`))),
    table("Records", records, (row) => `${row.partition} ${row.offset}`, [
      {
        head: "Offset",
        cell: (row) => h("div.record-offset", {}, button(`${row.offset}`, open(row), { "aria-haspopup": "dialog", class: "link" }), transactionBadge(row)),
      },
      { head: "Partition", cell: (row) => row.partition },
      { head: "Time", cell: (row) => h("time.muted", {}, preciseTime(row.timestamp)) },
      { head: "Key", cell: (row) => h("div.record-key", {}, keyPreview(row.key)) },
      { head: "Value", cell: (row) => h("div.record-value", { onclick: open(row) }, valuePreview(row.value)) },
      { head: "Size", isNumber: true, cell: (row) => size(row.value?.size) },
    ], next ? "No records found so far." : "No records."),
    h("div.row.pager", {},
      muted(counted(records.length, "record"), isSearch && ` found in ${counted(searched, "record")}`, !next && "; there are no more"),
      records.length > 0 && button("Export", () => exportDialog(query, records), { "aria-haspopup": "dialog" }),
      next && button(isSearch ? "Continue search" : isBackwards ? "Older" : "Newer", goOn)),
  ];
}

/** @param {RecordsPage | undefined} followed @param {Fields} query @param {Welcome} welcome */
function outcome(followed, query, welcome) {
  if (query.from === "live") return followed && results(followed, query, welcome);
  if (["offset", "time"].includes(query.from) && !query.at) return h("p.empty", {}, `Enter the ${query.from} to begin at.`);
  const { page, problem } = reading(query);
  if (problem) return h("div", { role: "alert" }, notice("bad", sentence(problem.message)));
  return page ? results(page, query, welcome) : h("p.empty", {}, "Reading…");
}

function refresh() {
  forget();
  location.replace(varied({}));
  redraw();
}

/** @param {Fields} query */
function moreFilters(query) {
  hasUsedMore ||= ["key", "header", "field", "keyFormat", "valueFormat"].some((name) => query[name]);
  return h("details.record-filters", { open: hasUsedMore }, h("summary", {}, "Filter by key, header or JSON field"),
    h("div.filters", {},
      filter("JSON field", "field", { placeholder: "customer.id=42 && total>100" }),
      filter("Key is", "key", {}),
      filter("Header", "header", { placeholder: "name, or name=value" }),
      choice("Key type", "keyFormat", types),
      choice("Value type", "valueFormat", types)));
}

/** @param {TopicPage} page @param {Fields} query @param {Welcome} welcome */
export const recordsTab = ({ topic, records }, query, welcome) => [
  h("div.filters", {},
    filter("Key, value or header contains"),
    choice("Begin with", "from", { "": "The newest", live: "The newest, live", oldest: "The oldest", offset: "An offset", time: "A time" }, { at: "" }),
    query.from === "offset" && filter("Offset", "at", { type: "number", min: 0 }),
    query.from === "time" && filter("Local time", "at", { type: "datetime-local", step: 0.001 }),
    filter("Partition", "partition", { type: "number", min: 0, max: topic.partitions - 1, placeholder: "all" }),
    formatChoice(redraw),
    query.from !== "live" && button("Refresh", refresh)),
  moreFilters(query),
  outcome(records, query, welcome),
];
