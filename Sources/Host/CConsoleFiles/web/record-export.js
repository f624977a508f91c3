// Takes records out of the browser: as files, and through the clipboard.

import { Problem, get } from "./api.js";
import { h, part } from "./dom.js";
import { counted } from "./format.js";
import { plainText, stored } from "./record-text.js";
import { ask, select } from "./widgets.js";

/** Whether the node has left out a part of the record.
 * @param {FoundRecord} record */
export function isTruncated({ key, value, headers }) {
  const fields = [key, value, ...headers.flatMap((header) => [header.name, header.value])];
  return fields.some((bytes) => bytes && (atob(bytes.base64).length < bytes.size || bytes.decoded?.isTruncated));
}

/** Reads the record again, with the node's largest limits.
 * @param {Fields} query @param {FoundRecord} record */
export async function reread({ name, keyFormat, valueFormat }, { partition, offset }) {
  const place = { name, keyFormat, valueFormat, partition, from: "offset", at: offset, whole: 1 };
  const [whole] = /** @type {RecordsPage} */ (await get("records", place)).records;
  if (whole?.offset !== offset) throw new Problem(404, "the record no longer exists");
  return whole;
}

/** The whole record, or an error: a truncated copy would pass for the original.
 * @param {Fields} query @param {FoundRecord} record */
export async function complete(query, record) {
  const whole = isTruncated(record) ? await reread(query, record) : record;
  if (!isTruncated(whole) && whole.headers.length === whole.headerCount) return whole;
  throw new Problem(400, `offset ${record.offset} of partition ${record.partition} is too large for the console: use martlet consume`);
}

/** @param {string} name @param {Bytes | undefined} bytes */
function textOrBase64(name, bytes) {
  try {
    return bytes && { [name]: new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(stored(bytes)) };
  } catch {
    return { [`${name}Base64`]: bytes?.base64 };
  }
}

/** A line as `martlet consume --output json` prints it, which `martlet produce` reads back.
 * @param {string} topic @param {FoundRecord} record */
export function jsonLine(topic, { partition, offset, timestamp, key, value, headers }) {
  const line = JSON.stringify({
    topic, partition, offset, timestamp, ...textOrBase64("key", key), ...textOrBase64("value", value),
    headers: headers.length ? headers.map((header) => ({
      name: new TextDecoder().decode(stored(header.name)), ...textOrBase64("name", header.name), ...textOrBase64("value", header.value),
    })) : undefined,
    keyError: key?.problem, valueError: value?.problem,
  });
  // Decoded JSON is inserted as text, because parsing it would round large numbers.
  const decoded = Object.entries({ key, value }).map(([name, bytes]) => bytes?.decoded && [
    `,"${name}Decoded":${bytes.decoded.json}`, bytes.decoded.schema && `,"${name}SchemaId":"${bytes.decoded.schema}"`,
    bytes.decoded.hash && `,"${name}DecodedHash":"${bytes.decoded.hash}"`,
  ]);
  return `${line.slice(0, -1)}${decoded.flat().join("")}}`;
}

/** Where a spreadsheet may see the start of a formula. In many countries it splits cells at semicolons, and then also within these quotes. */
const formulaStart = /(^|[;\t\r\n])(?="*(?:[=+@]|-(?![\d.]+(?:[;\t\r\n]|$))))/g;

/** @param {string | number} value */
const cell = (value) => `"${String(value).replace(formulaStart, "$1'").replaceAll('"', '""')}"`;

/** @param {string} topic @param {FoundRecord[]} records */
function csv(topic, records) {
  /** @param {Bytes | undefined} bytes */
  const text = (bytes) => (bytes ? plainText(bytes) : "");
  const rows = records.map(({ partition, offset, timestamp, key, value, headers, transaction }) => [
    topic, partition, offset, (timestamp >= 0 && new Date(timestamp).toJSON()) || timestamp, text(key), text(value),
    headers.map((header) => `${text(header.name)}=${text(header.value)}`).join("\n"), transaction ?? "",
  ]);
  const head = ["topic", "partition", "offset", "time", "key", "value", "headers", "transaction"];
  // Without the byte-order mark, Excel does not read UTF-8.
  return `\ufeff${[head, ...rows].map((row) => `${row.map(cell).join(",")}\r\n`).join("")}`;
}

/** @param {string} file @param {BlobPart} content */
export function download(file, content) {
  const href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: file }).click();
  URL.revokeObjectURL(href);
}

/** Producing an exported line would commit it, so a record of a transaction counts only if that has committed.
 * @param {Fields} query @param {FoundRecord} record */
async function isCommitted(query, record) {
  const { transaction } = record.transaction === "open" || record.transaction === "unknown" ? await reread(query, record) : record;
  if (transaction !== "unknown") return !transaction || transaction === "committed";
  throw new Problem(400, `offset ${record.offset} of partition ${record.partition} may be aborted: use martlet consume`);
}

/** @param {Fields} query @param {FoundRecord[]} records */
export function exportDialog(query, records) {
  const aborted = records.filter((record) => record.transaction && record.transaction !== "committed").length;
  const fields = [
    select("Format", { name: "kind" }, { jsonl: "JSON lines: exact, and martlet produce reads them", csv: "CSV: keys and values as they are shown" }),
    aborted > 0 && h("p", {}, `${counted(aborted, "record")} may belong to aborted or open transactions. JSON lines leave those out, and CSV marks them.`),
  ];
  ask(`Export ${counted(records.length, "record")}`, fields, "Export", async ({ kind }) => {
    const whole = [];
    for (const record of records) {
      if (kind === "csv" || await isCommitted(query, record)) whole.push(await complete(query, record));
    }
    // Oldest first, so that producing the file keeps each partition's order.
    if (!["oldest", "offset", "time"].includes(query.from)) whole.reverse();
    download(`${query.name}.${kind}`, kind === "csv" ? csv(query.name, whole) : whole.map((record) => `${jsonLine(query.name, record)}\n`).join(""));
    /** @type {HTMLDialogElement} */ (part("dialog")).close();
  });
}

/** Browsers offer the clipboard's API only on HTTPS and on localhost.
 * @param {string} text */
export async function copy(text) {
  if (isSecureContext) return navigator.clipboard.writeText(text).catch((error) => Promise.reject(new Problem(0, `the browser did not copy it: ${error}`)));
  const [focused, area] = [document.activeElement, Object.assign(document.createElement("textarea"), { value: text })];
  part("dialog").append(area);
  area.select();
  const isCopied = document.execCommand("copy");
  area.remove();
  if (focused instanceof HTMLElement) focused.focus();
  if (!isCopied) throw new Problem(0, "the browser did not copy it: select the text instead");
}
