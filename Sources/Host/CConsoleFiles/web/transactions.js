// Open transactions, and where they keep readers of committed records waiting.

import { post } from "./api.js";
import { h } from "./dom.js";
import { count, span, visible } from "./format.js";
import { ask, button, card, changes, heading, link, list, named, wholeList } from "./widgets.js";

/** @param {HeldBack[]} held */
export function heldBackCard(held) {
  return held.length > 0 && card("Blocked consumers",
    h("p.muted", {}, "Consumers with isolation.level=read_committed cannot advance until these transactions end."),
    wholeList("Blocked consumers", held, (row) => `${row.topic} ${row.partition}`, [
      { head: "Topic", sort: "topic", by: (row) => row.topic, cell: (row) => link("topic", row.topic) },
      { head: "Partition", sort: "partition", by: (row) => row.partition, cell: (row) => row.partition },
      { head: "Blocked at offset", sort: "offset", by: (row) => row.offset, isNumber: true, cell: (row) => count(row.offset) },
      { head: "Open for", sort: "age", by: (row) => row.openForMs, isNumber: true, cell: (row) => span(row.openForMs) },
      {
        head: "Transaction", sort: "id", by: (row) => row.transaction, isWide: true,
        cell: (row) => (row.transaction ? named(row.transaction) : `of producer ${row.producer}; no coordinator reports it`),
      },
    ], { name: "held", order: "-age" }));
}

/** @param {Transaction} transaction */
const abort = ({ id, startedAtMs }) => ask("Abort the transaction",
  h("p", {}, "The records that ", named(id), " wrote in this transaction will be aborted. Its producer will be fenced and must reinitialize."),
  "Abort", () => post("abort-transaction", { id, startedAtMs }));

/** @param {TransactionsPage} page @param {Fields} _query @param {Welcome} welcome */
export function view({ open, paging, heldBack }, _query, welcome) {
  /** @type {Column<Transaction>[]} */
  const columns = [
    { head: "Transactional id", sort: "id", cell: (row) => named(row.id) },
    { head: "Open for", sort: "age", isNumber: true, cell: (row) => span(row.openForMs) },
    { head: "Timeout", sort: "timeout", isNumber: true, cell: (row) => span(row.timeoutMs) },
    { head: "State", sort: "state", cell: (row) => row.state },
    {
      head: "Partitions", sort: "partitions", isCounted: true, isWide: true,
      cell: ({ partitions }) => [partitions.slice(0, 6).join(", "), partitions.length > 6 && ` and ${partitions.length - 6} more`],
    },
  ];
  if (!welcome.readOnly) {
    columns.push({ head: "Action", isAction: true, cell: (row) => button("Abort", () => abort(row), { class: "danger", "aria-label": `Abort ${visible(row.id)}` }) });
  }
  return [
    heading("Transactions", "Transactions that are neither committed nor aborted.", !!welcome.readOnly && changes(welcome)),
    heldBackCard(heldBack),
    card("Open transactions", list("Open transactions", open, paging, (row) => row.id, columns)),
  ];
}
