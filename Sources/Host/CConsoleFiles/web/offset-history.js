// A group's offset history: the page that lists and undoes its entries, and the past of the lag chart.

import { Problem, address, get, post } from "./api.js";
import { h, redraw } from "./dom.js";
import { counted, sentence, span, time, visible } from "./format.js";
import { chart, series } from "./history.js";
import { askWithPreview, preview } from "./reset.js";
import { button, changes, choice, field, heading, list, muted, named } from "./widgets.js";

/** The past of the chart that was shown last.
 * @type {{subject: string, loadedAt: number, samples: Sample[], problem?: string} | undefined} */
let past;
/** The browser keeps its own samples for longer than this, so the two always meet. */
const pastKeptMs = 10 * 60_000;
/** After a pause in the updates, the browser's own samples have a gap. */
const pauseMs = 30_000;
let updatedAt = 0;

/** Fetches the past once for each group and period, and not with each update: it searches every partition by timestamp.
 * @param {Fields} query */
export async function loadPastLag({ name, period }) {
  const [subject, now] = [address("group", { name, period }), Date.now()];
  const isFresh = past?.subject === subject && now - past.loadedAt < pastKeptMs && now - updatedAt < pauseMs;
  updatedAt = now;
  if (isFresh) return;
  /** @type {NonNullable<typeof past>} */
  const loading = (past = { subject, loadedAt: now, samples: past?.subject === subject ? past.samples : [] });
  try {
    /** @type {PastLag[]} */
    const lags = await get("past-lag", { name, period });
    loading.samples = lags.map(({ agoMs, lag }) => ({ at: now - agoMs, value: lag, isJoined: true }));
  } catch (error) {
    loading.problem = Problem.of(error).message;
  }
  redraw();
}

/** @param {string} name */
export function lagChart(name) {
  const earlier = past?.samples ?? [];
  const live = series(`lag ${name}`).filter((sample) => sample.at > (earlier.at(-1)?.at ?? 0));
  return [
    chart("Lag", [...earlier, ...live.map((sample, index) => ({ ...sample, isJoined: index === 0 }))]),
    choice("Period", "period", { "": "The last hour", day: "The last day", week: "The last week" }),
    past?.problem && h("p.muted", {}, sentence(`the earlier lag is not known: ${past.problem}`)),
  ];
}

/** Restores offsets in two steps: a preview, and then exactly what it has shown.
 * @param {string} name @param {HistoryEntry} entry */
function restore(name, entry) {
  const title = entry.isEvent ? `Undo entry ${entry.id}` : `Return to ${time(entry.atMs)}`;
  /** @type {Fields} */
  const target = entry.isEvent ? { id: String(entry.id) } : { at: new Date(entry.atMs).toJSON() };
  /** @param {Fields} fields */
  const query = ({ topic }) => ({ name, ...target, ...(topic ? { topic } : {}) });
  askWithPreview(title, {
    fields: () => [
      h("p", {}, sentence(`${entry.kind}: ${entry.summary}`)),
      field("Topic, or topic:0,1 for some of its partitions", { name: "topic", placeholder: "all partitions" }),
    ],
    load: (fields) => /** @type {Promise<PlannedOffset[]>} */ (get("rewind-preview", query(fields))),
    describe: preview,
    verb: (plan) => `Restore ${counted(plan.length, "offset")}`,
    apply: (plan, fields) => post("rewind-offsets", { query: query(fields), plan }),
  });
}

/** @param {OffsetHistoryPage} page @param {Fields} query @param {Welcome} welcome */
export function view({ entries, paging, retentionMs, hasOffsets }, { name }, welcome) {
  const kept = retentionMs ? `Retained for ${span(retentionMs)}; the samples thin out with age.` : "The offset history is turned off.";
  /** @param {HistoryEntry} entry */
  const action = (entry) => !welcome.readOnly && button(entry.isEvent ? "Undo" : "Return", () => restore(name, entry),
    { "aria-label": `${entry.isEvent ? "Undo" : "Return to"} entry ${entry.id}` });
  return [
    heading(["Offset history of ", named(name)], [kept, !hasOffsets && " The group has no offsets now."],
      !!welcome.readOnly && changes(welcome),
      hasOffsets && button("Show the group", () => location.assign(address("group", { name })))),
    h("div.card", {},
      h("div.filters", {}, choice("Show", "show", { "": "All entries", changes: "Resets and deletions" })),
      list("Offset history", entries, paging, (entry) => String(entry.id), [
        { head: "Entry", sort: "entry", cell: (entry) => entry.id },
        { head: "Time", sort: "time", cell: (entry) => time(entry.atMs) },
        { head: "Kind", sort: "kind", cell: (entry) => (entry.isEvent ? h("strong", {}, entry.kind) : entry.kind) },
        { head: "Offsets", isWide: true, cell: (entry) => visible(entry.summary) },
        { head: "By", sort: "author", isWide: true, cell: (entry) => muted(entry.author ? named(entry.author) : "–") },
        { head: "Restore", isAction: true, cell: action },
      ], "Nothing is on record.")),
  ];
}
