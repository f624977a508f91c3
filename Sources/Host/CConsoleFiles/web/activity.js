// The first page's throughput and lagging groups. They cost more than the rest of it, so they are requested separately.

import { Problem, address, get } from "./api.js";
import { h, redraw } from "./dom.js";
import { counted, sentence, short, size } from "./format.js";
import { chart, record, series } from "./history.js";
import { lagAge, lagMark } from "./picture.js";
import { link, muted, notice } from "./widgets.js";

/** @type {ActivityPage | undefined} */
export let latest;
/** @type {string | undefined} */
let failure;
let isAsking = false;
// Figures from an earlier visit must not pass for live.
addEventListener("hashchange", () => (latest = failure = undefined));

export async function refresh() {
  if (isAsking) return;
  isAsking = true;
  try {
    [latest, failure] = [/** @type {ActivityPage} */ (await get("activity")), undefined];
    record("cluster records", latest.rate?.records);
    record("cluster bytes", latest.rate?.bytes);
  } catch (error) {
    [latest, failure] = [undefined, Problem.of(error).message];
  }
  isAsking = false;
  redraw();
}

/** Why figures are missing or incomplete. */
export function problems() {
  const all = failure ? [`throughput and lag are not known: ${failure}`] : latest?.notes ?? [];
  return all.length > 0 && notice("warn", all.map((text) => h("p", {}, sentence(text))));
}

const unknown = () => h("p.empty.waiting", {}, failure ? "Not known." : "Loading…");

/** @param {number | undefined} bytes */
const byteRate = (bytes) => (bytes === undefined ? "–" : `${size(bytes)}/s`);

export function throughput() {
  if (!latest) return unknown();
  const { rate, busiest, storedBytes } = latest;
  return [
    h("div.pair", {},
      h("div.stack", {}, h("p", {}, h("span.figure", {}, short(rate?.records)), muted(" records/s produced")),
        chart("Records per second", series("cluster records"))),
      storedBytes !== undefined && h("div.stack", {}, h("p", {}, h("span.figure", {}, byteRate(rate?.bytes)), muted(" stored")),
        chart("Bytes per second", series("cluster bytes"), true))),
    busiest.length > 0 && h("ol.ranking", { "aria-label": "Busiest topics" }, busiest.map(({ name, rate }) =>
      h("li", { key: name }, link("topic", name), h("span.number", {}, `${short(rate.records)} records/s`),
        rate.bytes !== undefined && h("span.number.muted", {}, byteRate(rate.bytes))))),
  ];
}

export function lagging() {
  if (!latest) return unknown();
  const { lagging, groupCount } = latest;
  return [
    lagging.length
      ? h("ol.ranking", { "aria-label": "Groups with the most lag" }, lagging.map((group) =>
        h("li", { key: group.name },
          h("div", {}, link("group", group.name), h("p.meaning", {}, group.members !== undefined && counted(group.members, "member"))),
          lagMark(group.lag, group.lagIsEstimate), h("span.number.muted", { title: "Time behind" }, lagAge(group)))))
      : h("p.empty", {}, groupCount ? "No group is known to lag." : "There are no consumer groups."),
    groupCount > 0 && h("a.more", { href: address("groups") }, "All groups"),
  ];
}
