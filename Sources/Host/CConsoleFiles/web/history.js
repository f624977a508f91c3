// Figures over time, and their charts. The browser keeps what it was sent, so that the node has nothing to do while nobody looks.

import { h } from "./dom.js";
import { count, short, size, span, time } from "./format.js";

const keptMs = 30 * 60_000;
/** At the limit the one goes that was not heard of for longest. */
const seriesMax = 1000;
/** Between samples that are further apart nobody has looked, and no line is drawn. */
const gapMs = 30_000;
/** @type {Map<string, Sample[]>} */
const all = new Map();

/** @param {string} name */
export const series = (name) => all.get(name) ?? [];

/** @param {string} name @param {number | undefined} value */
export function record(name, value) {
  const at = Date.now();
  const samples = series(name).filter((sample) => at - sample.at < keptMs);
  if (value === undefined || at - (samples.at(-1)?.at ?? 0) < 1000) return;
  all.delete(name);
  all.set(name, [...samples, { at, value }]);
  if (all.size > seriesMax) all.delete([...all.keys()][0]);
}

/** How fast a series grows, by the second.
 * @param {string} name @returns {Sample[]} */
export function rates(name) {
  const samples = series(name);
  return samples.slice(1).map(({ at, value }, index) => ({ at, value: Math.max(0, value - samples[index].value) * 1000 / (at - samples[index].at) }));
}

/** @param {Sample[]} samples Two or more.
 * @param {number} top The value at the upper edge. */
function curve(samples, top) {
  const [first, last] = [samples[0].at, samples[samples.length - 1].at];
  /** @type {string[][][]} */
  const runs = [];
  samples.forEach(({ at, value, isJoined }, index) => {
    if (!index || (!isJoined && at - samples[index - 1].at > gapMs)) runs.push([]);
    runs[runs.length - 1].push([(100 * (at - first) / (last - first)).toFixed(2), (100 - 100 * value / top).toFixed(2)]);
  });
  return [
    h("path.area", { d: runs.map((run) => `M${run[0][0]},100L${run.join(" ")}V100Z`).join("") }),
    h("path.line", { d: runs.map((run) => `M${run.join(" ")}h0`).join("") }),
  ];
}

const canvas = { viewBox: "0 0 100 100", preserveAspectRatio: "none" };

/** @param {Sample[]} samples */
const peak = (samples) => Math.max(...samples.map((sample) => sample.value));

/** The last minutes, beside a number.
 * @param {Sample[]} samples */
export function sparkline(samples) {
  const recent = samples.slice(-60);
  return h("svg.spark", { ...canvas, "aria-hidden": "true" }, recent.length > 1 && curve(recent, peak(recent) * 1.2 || 1));
}

/** @param {string} label @param {Sample[]} samples */
export function chart(label, samples, isBytes = false) {
  if (samples.length < 2) return h("p.empty.waiting", {}, "The chart begins with the next update.");
  const [first, last, most] = [samples[0], samples[samples.length - 1], peak(samples)];
  const unit = isBytes ? 1024 ** Math.floor(Math.log2(Math.max(1, most)) / 10) : 1;
  const step = 2 * unit * 10 ** Math.floor(Math.log10(Math.max(1, most / unit / 2)));
  const top = (Math.floor(most / step) + 1) * step;
  const words = `${label} went from ${count(first.value)} to ${count(last.value)} in ${span(last.at - first.at)}; at most ${count(most)}`;
  const clock = (/** @type {number} */ at) => (last.at - first.at > 12 * 3_600_000 ? time(at).slice(5, -3) : time(at).slice(-8));
  return h("div.chart", { role: "img", "aria-label": words, title: words },
    h("div.values", {}, [top, top / 2, 0].map((value) => h("span", {}, (isBytes ? size : short)(value)))),
    h("svg", canvas, h("path.grid", { d: "M0,0H100M0,50H100M0,100H100" }), curve(samples, top)),
    h("div.times", {}, [first.at, (first.at + last.at) / 2, last.at].map((at) => h("span", {}, clock(at)))));
}
