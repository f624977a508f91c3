// Who reads which partitions: each member beside its partitions, which are coloured by their lag.
// The colours differ in lightness, and each tile has its number, so nothing depends on telling hues apart. To a screen reader it is a list.

import { address } from "./api.js";
import { h } from "./dom.js";
import { count, counted, short, span, sum, visible } from "./format.js";
import { badge, link, muted, named, paged } from "./widgets.js";

/** The lags at which the next colour begins. */
const steps = [1, 100, 1000, 10_000];
/** Of a member that has more, those with the most lag are drawn. */
const tilesMax = 120;

/** @param {number | undefined} lag */
const level = (lag) => `lag-${lag === undefined ? "unknown" : steps.filter((step) => lag >= step).length}`;

const estimate = "where an assigned partition has no committed offset, all of its records count as unread";

/** @param {number | undefined} lag @param {boolean} [isEstimate] */
export const lagCount = (lag, isEstimate) => `${isEstimate ? "~" : ""}${count(lag)}`;

/** @param {number | undefined} lag @param {boolean} [isEstimate] */
export const lagMark = (lag, isEstimate) => h(`span.lag.${level(lag)}`, { title: isEstimate && `An estimate: ${estimate}` }, lagCount(lag, isEstimate));

/** The age of the oldest unread record.
 * @param {Lag} row */
export const lagAge = ({ ageMs, ageIsPartial }) => (ageMs === 0 ? "0 s" : `${ageIsPartial ? "≥ " : ""}${span(ageMs)}`);

/** Explains the marks that these rows have.
 * @param {Lag[]} rows */
export const lagNotes = (rows) => [
  rows.some((row) => row.lagIsEstimate) && h("p.muted", {}, `~ marks an estimate: ${estimate}.`),
  rows.some((row) => row.ageIsPartial || (row.lag && row.ageMs === undefined)) &&
    h("p.muted", {}, "The time behind needs Read on the topic, and is measured for the largest lags first. ≥ marks a time that covers only some partitions."),
];

/** The lag of some partitions together.
 * @param {PartitionLag[]} rows */
function total(rows) {
  const lagging = rows.filter((row) => row.lag);
  const ages = lagging.flatMap((row) => row.ageMs ?? []);
  const age = ages.length ? `, ${lagAge({ ageMs: ages.reduce((a, b) => Math.max(a, b)), ageIsPartial: ages.length < lagging.length })}` : "";
  return `lag ${lagCount(sum(rows.map((row) => row.lag)), rows.some((row) => row.lagIsEstimate))}${age}`;
}

/** @template Key @param {PartitionLag[]} rows @param {(row: PartitionLag) => Key} key */
function grouped(rows, key) {
  /** @type {Map<Key, PartitionLag[]>} */
  const groups = new Map(rows.map((row) => [key(row), []]));
  for (const row of rows) groups.get(key(row))?.push(row);
  return groups;
}

/** Leads to the record that the group reads next.
 * @param {PartitionLag} row @param {boolean} isAwaited Whether the tile is in the lane of the partition's next owner. */
function tile({ topic, partition, lag, lagIsEstimate, ageMs, committed, logStart, revoking }, isAwaited) {
  const [look, sign, meaning] = isAwaited ? ["awaited", " +", ", awaited"]
    : revoking ? [`${level(lag)}.revoking`, " −", ", to be revoked"] : [level(lag), "", ""];
  const age = lag && ageMs !== undefined ? `, ${span(ageMs)} behind` : "";
  const words = `${visible(topic)} partition ${partition}, lag ${lag === undefined ? "not known" : count(lag)}${lagIsEstimate ? " (an estimate)" : ""}${meaning}${age}`;
  const href = address("topic", { name: topic, partition, ...(lag ? { from: "offset", at: committed ?? logStart } : {}) });
  return h(`a.tile.${look}`, { key: `${partition}`, href, "aria-label": words, title: words }, h("small", {}, `#${partition}${sign}`), `${lagIsEstimate ? "~" : ""}${short(lag)}`);
}

/** @param {Member | undefined} member Undefined for the partitions that nobody has.
 * @param {PartitionLag[]} rows @param {PartitionLag[]} awaited The partitions of its target that it does not have yet. */
function lane(member, rows, awaited) {
  const all = [...rows, ...awaited];
  const worst = new Set([...all].sort((a, b) => (b.lag ?? 0) - (a.lag ?? 0)).slice(0, tilesMax));
  const topics = [...grouped(all.filter((row) => worst.has(row)), (row) => row.topic)];
  const isKnown = rows.some((row) => row.lag !== undefined);
  const revoking = rows.filter((row) => row.revoking).length;
  const badges = [
    revoking > 0 && badge("warn", `${count(revoking)} to revoke`), awaited.length > 0 && badge("plain", `waits for ${count(awaited.length)}`),
    member?.isAway && badge("warn", "away"), member?.type === "classic" && badge("plain", "classic protocol"),
  ];
  return h(member ? "li" : "li.unread", { key: member?.id ?? "" },
    h("div.member", { title: member && visible(member.id) },
      h("strong", {}, member ? named(member.instance ?? (member.client || member.id)) : "Unassigned partitions"),
      member && muted(member.host.replace(/^\//, ""), " · …", named(member.id.slice(-6))),
      muted(counted(rows.length, "partition"), isKnown && ` · ${total(rows)}`),
      badges.some(Boolean) && h("div", {}, badges)),
    h("div.owned", {},
      topics.map(([topic, partitions]) =>
        h("div", { key: topic }, link("topic", topic), h("div.tiles", {}, partitions.map((row) => tile(row, row.member !== member?.id))))),
      !all.length && muted("No partition is assigned to it."),
      all.length > tilesMax && muted(`and ${count(all.length - tilesMax)} more, with no greater lag`)));
}

/** @param {boolean} isMoving Whether any partition is changing its owner. */
function legend(isMoving) {
  const labels = ["0", ...steps.slice(1).map((step) => `< ${short(step)}`), `≥ ${short(steps.at(-1))}`];
  return h("div.row.legend", {}, muted("Records behind"),
    labels.map((label, index) => h(`span.lag.lag-${index}`, {}, label)), h("span.lag.lag-unknown", {}, "not known"),
    isMoving && [h("span.lag.revoking", {}, "− to be revoked"), h("span.lag.awaited", {}, "+ awaited")]);
}

/** @param {GroupPage} group */
export function picture({ members, partitions }) {
  if (!members.length && !partitions.length) return h("p.empty", {}, "The group has no members and no committed offsets.");
  const owned = grouped(partitions, (row) => row.member);
  const awaited = grouped(partitions, (row) => row.nextMember);
  const unread = owned.get(undefined);
  const { rows, pager } = paged(members, "members", 25);
  return [
    h("ul.picture", { "aria-label": "Members and their partitions" },
      rows.map((member) => lane(member, owned.get(member.id) ?? [], awaited.get(member.id) ?? [])), unread && lane(undefined, unread, [])),
    pager,
    legend(partitions.some((row) => row.revoking || row.nextMember)),
  ];
}
