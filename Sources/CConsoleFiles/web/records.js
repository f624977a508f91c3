// The records of a topic as text, JSON or hex. They are read once and stay as they are, unless the newest are followed.

import { Problem, address, get, route, varied } from "./api.js";
import { h, redraw } from "./dom.js";
import { counted, sentence, size, time, visible } from "./format.js";
import { button, choice, closeDialog, dialog, filter, form, muted, notice, select, table, valueOf } from "./widgets.js";

const formats = { auto: "Automatic", text: "Text", json: "JSON", hex: "Hex" };
let format = "auto";
/** @type {{subject: string, request: AbortController, page?: RecordsPage, problem?: Problem} | undefined} */
let read;
addEventListener("reload", forget);
addEventListener("hashchange", () => route().page === "topic" || forget());

/** A search that goes on would keep the node busy, and one of the six connections that a browser has to it. */
function forget() {
  read?.request.abort();
  read = undefined;
}

/** @param {Bytes} bytes */
const decoded = (bytes) => Uint8Array.from(atob(bytes.base64), (letter) => letter.charCodeAt(0));

/** @param {Uint8Array} bytes */
const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");

/** @param {Uint8Array} bytes */
function hexDump(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const line = bytes.subarray(at, at + 16);
    lines.push(`${at.toString(16).padStart(6, "0")}  ${hex(line).padEnd(47)}  ${String.fromCharCode(...line).replace(/[^ -~]/g, ".")}`);
  }
  return lines.join("\n");
}

/** The text's own tokens are laid out: printing what was parsed would round large numbers. Undefined if it is no JSON.
 * @param {string} text */
function indented(text) {
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  let depth = 0;
  const newLine = (change = 0) => `\n${"  ".repeat(Math.min(40, (depth += change)))}`;
  return (text.match(/"(?:[^"\\]|\\.)*"|\{\}|\[\]|[{}[\],:]|[^\s{}[\],:]+/g) ?? []).map((token, index, tokens) => {
    if (token === "{" || token === "[") return token + newLine(1);
    if (token === "}" || token === "]") return newLine(-1) + token;
    if (token === ",") return token + newLine();
    return token === ":" ? ": " : h(tokens[index + 1] === ":" ? "span.key" : "span", {}, visible(token));
  });
}

/** Undefined if they are shown as hex.
 * @param {Uint8Array} bytes @param {boolean} isCut Perhaps within a letter. */
function asText(bytes, isCut) {
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes, { stream: isCut });
  return format === "hex" || (format === "auto" && /[\0-\x08\x0e-\x1f\ufffd]/.test(text)) ? undefined : text;
}

/** @param {Bytes | undefined} bytes */
function preview(bytes) {
  if (!bytes?.size) return muted(bytes ? "empty" : "null");
  const start = decoded({ ...bytes, base64: bytes.base64.slice(0, 320) });
  return h("code.clipped", {}, visible(asText(start, start.length < bytes.size)?.replace(/\s*\n\s*/g, " ") ?? hex(start)));
}

/** @param {string} label @param {Bytes | undefined} bytes */
function block(label, bytes) {
  if (!bytes) return h("h3", {}, `${label} `, muted("null"));
  const start = decoded({ ...bytes, base64: bytes.base64.slice(0, 256 << 10) });
  const isCut = start.length < bytes.size;
  const text = asText(start, isCut);
  const json = text !== undefined && format !== "text" && indented(text);
  return h("div", {},
    h("h3", {}, `${label} `, muted(isCut && `the first ${size(start.length)} of `, size(bytes.size), format === "json" && !json && ", not JSON")),
    h("pre", { tabindex: 0, class: text === undefined && "dump" }, json || (text?.replace(/[^\n\t]+/g, visible) ?? hexDump(start))));
}

/** @param {() => unknown} changed */
const formatChoice = (changed) => select("Show as", {
  value: format,
  onchange(event) {
    format = valueOf(event);
    changed();
  },
}, formats);

/** @param {string} file @param {Bytes} bytes */
function download(file, bytes) {
  const href = URL.createObjectURL(new Blob([decoded(bytes)], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: file }).click();
  URL.revokeObjectURL(href);
}

/** @param {string} name @param {FoundRecord} record @param {boolean} isWhole Whether the node has sent all that it will. */
function inspect(name, record, isWhole = false) {
  const { partition, offset, key, value, headers, headerCount } = record;
  const place = { name, partition, from: "offset", at: offset };
  const isCut = [key, value, ...headers.map((header) => header.value)].some((bytes) => bytes && atob(bytes.base64).length < bytes.size);
  const content = [
    h("p.muted", {}, time(record.timestamp), record.isTransactional && " · written in a transaction, which may be open or aborted", " · ",
      h("a", { href: address("topic", place), onclick: closeDialog }, "Continue reading from here")),
    formatChoice(() => inspect(name, record, isWhole)),
    block("Key", key),
    block("Value", value),
    headers.map((header) => block(`Header ${visible(new TextDecoder().decode(decoded(header.name)))}`, header.value)),
    headerCount > headers.length && muted(`And ${counted(headerCount - headers.length, "more header")}.`),
  ];
  const buttons = [
    isCut ? !isWhole && h("button", {}, "Load all of it") : value && button("Download value", () => download(`${name}-${partition}-${offset}`, value)),
    button("Close", closeDialog),
  ];
  dialog(`${name}-${partition}, offset ${offset}`, form(content, buttons, async () => {
    const [whole] = /** @type {RecordsPage} */ (await get("records", { ...place, whole: 1 })).records;
    if (whole?.offset !== offset) throw new Problem(404, "the record no longer exists");
    inspect(name, whole, true);
  }));
}

/** What was read for a query so far; begins to read if it is new.
 * @param {Fields} query */
function reading(query) {
  const subject = address("records", query);
  if (read?.subject === subject) return read;
  forget();
  /** @type {NonNullable<typeof read>} */
  const begun = (read = { subject, request: new AbortController() });
  get("records", { ...query, at: query.from === "time" ? new Date(query.at).toJSON() ?? query.at : query.at }, begun.request.signal)
    .then((page) => (begun.page = /** @type {RecordsPage} */ (page)), (error) => (begun.problem = Problem.of(error)))
    .then(() => read === begun && redraw());
  return begun;
}

/** @param {RecordsPage} page @param {Fields} query */
function results({ records, next, searched }, query) {
  const isBackwards = !["oldest", "offset", "time"].includes(query.from);
  const goOn = () => location.assign(varied({ from: isBackwards ? undefined : query.from, next: next?.join("_") }));
  return [
    table("Records", records, (row) => `${row.partition} ${row.offset}`, [
      { head: "Offset", cell: (row) => button(`${row.offset}`, () => inspect(query.name, row), { "aria-haspopup": "dialog", class: "link" }) },
      { head: "Partition", cell: (row) => row.partition },
      { head: "Time", cell: (row) => h("time.muted", {}, time(row.timestamp)) },
      { head: "Key", cell: (row) => h("div.record-key", {}, preview(row.key)) },
      { head: "Value", cell: (row) => h("div.record-value", { onclick: () => inspect(query.name, row) }, preview(row.value)) },
      { head: "Size", isNumber: true, cell: (row) => size(row.value?.size) },
    ], next ? "No records found so far." : "No records."),
    h("div.row.pager", {},
      muted(counted(records.length, "record"), query.search && ` found in ${counted(searched, "record")}`, !next && "; there are no more"),
      next && button(query.search ? "Continue search" : isBackwards ? "Older" : "Newer", goOn)),
  ];
}

/** @param {RecordsPage | undefined} followed @param {Fields} query */
function outcome(followed, query) {
  if (query.from === "live") return followed && results(followed, query);
  if (["offset", "time"].includes(query.from) && !query.at) return h("p.empty", {}, `Enter the ${query.from} to begin at.`);
  const { page, problem } = reading(query);
  if (problem) return h("div", { role: "alert" }, notice("bad", sentence(problem.message)));
  return page ? results(page, query) : h("p.empty", {}, "Reading…");
}

function refresh() {
  forget();
  location.replace(varied({}));
  redraw();
}

/** @param {TopicPage} page @param {Fields} query */
export const recordsTab = ({ topic, records }, query) => [
  h("div.filters", {},
    filter("Key, value or header contains"),
    choice("Begin with", "from", { "": "The newest", live: "The newest, live", oldest: "The oldest", offset: "An offset", time: "A time" }, { at: "" }),
    query.from === "offset" && filter("Offset", "at", { type: "number", min: 0 }),
    query.from === "time" && filter("Local time", "at", { type: "datetime-local", step: 1 }),
    filter("Partition", "partition", { type: "number", min: 0, max: topic.partitions - 1, placeholder: "all" }),
    formatChoice(redraw),
    query.from !== "live" && button("Refresh", refresh)),
  outcome(records, query),
];
