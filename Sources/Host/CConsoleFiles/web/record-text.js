// Keys, values and headers as decoded JSON, text or hex.

import { h } from "./dom.js";
import { sentence, size, time, visible } from "./format.js";
import { badge, muted, notice, select, valueOf } from "./widgets.js";

const formats = { auto: "Automatic", text: "Text", json: "JSON", hex: "Hex" };
let format = "auto";
/** The dialog lays out this much of a field. */
const shownMax = 192 << 10;

/** @param {() => unknown} changed */
export const formatChoice = (changed) => select("Show as", {
  value: format,
  onchange(event) {
    format = valueOf(event);
    changed();
  },
}, formats);

/** @param {Bytes} bytes @param {number} most A multiple of 3. */
export const stored = (bytes, most = Infinity) => Uint8Array.from(atob(bytes.base64.slice(0, (most / 3) * 4)), (letter) => letter.charCodeAt(0));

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
 * @param {Uint8Array} start The first bytes of the field, which may end within a letter. @param {Bytes} bytes */
function asText(start, bytes) {
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(start, { stream: start.length < bytes.size });
  return format === "hex" || (format === "auto" && /[\0-\x08\x0e-\x1f\ufffd]/.test(text)) ? undefined : text;
}

/** What the node has decoded, unless the stored bytes are to be shown. A UUID loses its quotes.
 * @param {Bytes} bytes */
function decodedText({ decoded }) {
  if (!decoded || format === "text" || format === "hex") return undefined;
  return decoded.schema ? decoded.json : decoded.json.replaceAll('"', "");
}

/** The whole field as it is shown, but without layout.
 * @param {Bytes} bytes */
export const plainText = (bytes) => decodedText(bytes) ?? asText(stored(bytes), bytes) ?? hex(stored(bytes));

/** @param {Bytes | undefined} bytes */
export function valuePreview(bytes) {
  if (!bytes?.size && !bytes?.decoded) return muted(bytes ? "empty" : "null");
  const start = stored(bytes, 240);
  const text = decodedText(bytes)?.slice(0, 400) ?? asText(start, bytes)?.replace(/\s*\n\s*/g, " ") ?? hex(start);
  return [h("code.clipped", {}, visible(text)), problem(bytes)];
}

/** A long key loses its middle, because keys tend to differ at their end.
 * @param {Bytes | undefined} bytes */
export function keyPreview(bytes) {
  if (!bytes?.size) return muted(bytes ? "empty" : "null");
  const letters = [...plainText(bytes)];
  const text = letters.length > 38 ? `${letters.slice(0, 16).join("")}…${letters.slice(-21).join("")}` : letters.join("");
  const kind = decodedText(bytes) !== undefined && !bytes.decoded?.schema && bytes.decoded?.format;
  return [h("code", { title: kind && `Decoded as ${kind}` }, visible(text)), problem(bytes)];
}

/** @param {Bytes} bytes */
const problem = (bytes) => bytes.problem && h("small.record-problem", {}, sentence(`not decoded: ${bytes.problem}`));

/** @param {string} label @param {Bytes | undefined} bytes @param {Content} action */
export function block(label, bytes, action) {
  if (!bytes) return h("h3", {}, `${label} `, muted("null"));
  const start = stored(bytes, shownMax);
  const decoded = decodedText(bytes);
  const isCut = decoded === undefined ? start.length < bytes.size : bytes.decoded?.isTruncated || decoded.length > shownMax;
  const text = decoded?.slice(0, shownMax) ?? asText(start, bytes);
  const json = text !== undefined && format !== "text" && indented(text);
  const about = [
    size(bytes.size), bytes.decoded?.format, bytes.decoded?.schema && `schema ${bytes.decoded.schema}`, isCut && "only the beginning is shown",
    format === "json" && !json && decoded === undefined && "not JSON",
  ];
  return h("div.record-block", {},
    h("div.heading", {}, h("h3", {}, `${label} `, muted(about.filter(Boolean).join(" · "))), action),
    bytes.problem && notice("warn", sentence(`not decoded: ${bytes.problem}`)),
    h("pre", { tabindex: 0, class: text === undefined && "dump" }, json || (text?.replace(/[^\n\t]+/g, visible) ?? hexDump(start))));
}

/** With milliseconds, and the offset from UTC that the browser's zone had at that time.
 * @param {number} ms */
export function preciseTime(ms) {
  const text = time(ms);
  if (!text.includes(":")) return text;
  const east = -Math.round(new Date(ms).getTimezoneOffset());
  const zone = east ? `${east < 0 ? "-" : "+"}${new Date(Math.abs(east) * 60_000).toISOString().slice(11, 16)}` : "UTC";
  return `${text}.${String(ms % 1000).padStart(3, "0")} ${zone}`;
}

/** Marks a record that read_committed consumers do not get, or may not get.
 * @param {FoundRecord} record */
export function transactionBadge({ transaction }) {
  if (transaction === "aborted") return badge("bad", "aborted");
  return transaction === "open" ? badge("warn", "open") : transaction === "unknown" && badge("plain", "may be aborted");
}
