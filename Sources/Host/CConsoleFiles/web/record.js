// One record in the dialog, with steps to its neighbours in the list.

import { Problem, address, get, post } from "./api.js";
import { h, part } from "./dom.js";
import { counted, sentence, visible } from "./format.js";
import { complete, copy, download, isTruncated, jsonLine, reread } from "./record-export.js";
import { block, formatChoice, plainText, preciseTime, stored, transactionBadge } from "./record-text.js";
import { optionalNumber } from "./topics.js";
import { ask, button, closeDialog, dialog, field, muted, notice } from "./widgets.js";

const transactions = {
  committed: "Its transaction was committed.",
  aborted: "Its transaction was aborted: read_committed consumers skip it.",
  open: "Its transaction is still open: read_committed consumers wait for it.",
  unknown: "It was written in a transaction, which may be open or aborted.",
};

/** The node's form of a query: a local time becomes UTC.
 * @param {Fields} query @returns {Fields} */
export const sent = (query) => ({ ...query, at: query.from === "time" ? new Date(query.at).toJSON() ?? query.at : query.at });

/** @param {string} topic @param {FoundRecord} record */
function sendAgain(topic, { partition, offset, timestamp, transaction }) {
  const fields = [
    h("p", {}, `This writes the key, value and headers of offset ${offset} as a new record, with the current time.`),
    transaction && transaction !== "committed" && notice("warn", `${transactions[transaction]} All consumers will get the copy.`),
    field("Topic", { name: "target", value: topic, required: true, autocomplete: "off" }),
    field("Partition", { name: "to", type: "number", min: 0, placeholder: "the same, or in another topic chosen by key" }),
  ];
  closeDialog();
  ask("Send the record again", fields, "Send", ({ target, to }) =>
    post("resend", { topic, partition, offset, timestamp, target: target.trim(), targetPartition: optionalNumber(to) }));
}

/** @param {RecordsPage} page @param {FoundRecord} first @param {Fields} query @param {Welcome} welcome */
export function inspect(page, first, query, welcome) {
  const { name } = query;
  const records = [...page.records];
  let { next } = page;
  let record = first;
  let index = records.indexOf(first);
  /** A list that begins at an offset of one partition can also be extended backwards. */
  let hasEarlier = query.from === "offset" && query.partition !== undefined;
  let isWhole = false;
  let isBusy = false;
  /** @type {Content} */
  let status;

  /** Runs an action, and shows the result if the dialog still shows this record.
   * @param {() => Promise<string | void>} action Returns what it has done. */
  const run = (action) => async () => {
    if (isBusy) return;
    const content = part("dialog").querySelector(".record");
    isBusy = true;
    status = await action().then((done) => !!done && muted(done), (error) => notice("bad", sentence(Problem.of(error).message)));
    isBusy = false;
    if (content?.isConnected && part("dialog").matches("[open]")) show();
  };

  /** @param {1 | -1} direction */
  async function step(direction) {
    if (direction > 0 && index === records.length - 1 && next) {
      const more = /** @type {RecordsPage} */ (await get("records", { ...sent(query), next: next.join("_") }));
      records.push(...more.records);
      next = more.next;
    } else if (direction < 0 && index === 0 && hasEarlier) {
      const more = /** @type {RecordsPage} */ (await get("records", { ...query, from: "newest", next: record.offset }));
      records.unshift(...more.records.reverse());
      index += more.records.length;
      hasEarlier = more.records.length > 0 && !!more.next;
    }
    if (!records[index + direction]) return direction > 0 && next ? "No further record found so far. Next continues the search." : "No further record found.";
    index += direction;
    record = records[index];
    isWhole = false;
    return undefined;
  }

  /** @param {string} what @param {(whole: FoundRecord) => string} text */
  const copier = (what, text) => button(`Copy ${what}`, run(async () => {
    await copy(text(await complete(query, record)));
    return `Copied the ${what}.`;
  }));

  function show() {
    const { partition, offset, key, value, headers, headerCount, transaction } = record;
    const place = { name, partition, from: "offset", at: offset, keyFormat: query.keyFormat, valueFormat: query.valueFormat };
    const isCut = isTruncated(record);
    dialog(`${name}-${partition}, offset ${offset}`, h("div.stack.record", {},
      h("div.filters", {},
        formatChoice(show),
        button("Previous", run(() => step(-1)), { disabled: index === 0 && !hasEarlier }),
        button("Next", run(() => step(1)), { disabled: index === records.length - 1 && !next })),
      h("p.muted", {}, h("time", {}, preciseTime(record.timestamp)), " · ",
        h("a", { href: address("topic", place), onclick: closeDialog }, "Continue reading from here")),
      transaction && h("p", {}, transactionBadge(record), transactions[transaction]),
      block("Key", key, copier("key", (whole) => (whole.key ? plainText(whole.key) : ""))),
      block("Value", value, copier("value", (whole) => (whole.value ? plainText(whole.value) : ""))),
      h("div.stack", {},
        headers.map((header) => block(`Header ${visible(new TextDecoder().decode(stored(header.name)))}`, header.value, false)),
        headerCount > headers.length && muted(`And ${counted(headerCount - headers.length, "more header")}.`)),
      h("div", { role: "status" }, status),
      welcome.readOnly && h("p.muted", {}, "Send again is unavailable, because the console is read-only. ", sentence(welcome.readOnly)),
      h("div.row.end", {},
        isCut && !isWhole && button("Load all of it", run(async () => {
          record = await reread(query, record);
          isWhole = true;
        })),
        value && atob(value.base64).length === value.size && button("Download value", () => download(`${name}-${partition}-${offset}`, stored(value))),
        copier("record", (whole) => jsonLine(name, whole)),
        !welcome.readOnly && button("Send again", () => sendAgain(name, record)),
        button("Close", closeDialog))));
  }
  show();
}
