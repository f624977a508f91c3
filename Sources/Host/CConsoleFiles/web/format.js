// Numbers, sizes and times for people. A dash stands for what is not known.

/** @param {number | undefined} value */
export const count = (value) => (value === undefined ? "–" : String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, ","));

/** @param {number} value @param {string} noun */
export const counted = (value, noun) => `${count(value)} ${noun}${value === 1 ? "" : "s"}`;

/** @param {number | undefined} value @param {number} step @param {string[]} units */
function scaled(value, step, units) {
  if (value === undefined) return "–";
  let unit = 0;
  for (; value >= step && unit < units.length - 1; unit++) value /= step;
  return Number(value.toFixed(value < 100 ? 1 : 0)) + units[unit];
}

/** @param {number | undefined} value */
export const short = (value) => scaled(value, 1000, ["", "k", "M", "G", "T"]);

/** @param {number | undefined} bytes */
export const size = (bytes) => scaled(bytes, 1024, [" B", " KiB", " MiB", " GiB", " TiB"]);

/** @param {number | undefined} ms */
export function span(ms) {
  if (ms === undefined) return "–";
  if (ms >= 2 * 86_400_000) return `${count(ms / 86_400_000)} days`;
  return ms < 1000 ? `${Math.round(ms)} ms` : scaled(ms / 1000, 60, [" s", " min", " h"]);
}

/** In the browser's zone. A producer may have written any number.
 * @param {number} ms */
export function time(ms) {
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  if (ms < 0 || Number.isNaN(local.getTime())) return ms === -1 ? "–" : String(ms);
  return local.toISOString().replace("T", " ").slice(0, -5);
}

/** Writes out what is invisible or turns the direction of text, by which one name could pass for another.
 * @param {string} text */
export const visible = (text) =>
  text.replace(/[\p{Cc}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu, (found) => `\\u{${found.charCodeAt(0).toString(16)}}`);

/** A message of the node's as a sentence.
 * @param {string} text */
export const sentence = (text) => visible(text).replace(/^[a-z](?=[a-z]* )/, (first) => first.toUpperCase()).replace(/(?<![.?])$/, ".");

/** @param {(number | undefined)[]} values */
export const sum = (values) => values.reduce((/** @type {number} */ all, value) => all + (value ?? 0), 0);
