// Open transactions, and where they keep readers of committed records waiting.

import { post } from "./api.js";
import { h } from "./dom.js";
import { count, span, visible } from "./format.js";
import { ask, button, card, heading, link, named, paged, pager, table } from "./widgets.js";

/** @param {HeldBack[]} held */
export function heldBackCard(held) {
  const shown = paged(held, "held");
  return held.length > 0 && card("Blocked consumers",
    h("p.muted", {}, "Consumers with isolation.level=read_committed cannot advance until these transactions end."),
    table("Blocked consumers", shown.rows, (row) => `${row.topic} ${row.partition}`, [
      { head: "Topic", cell: (row) => link("topic", row.topic) },
      { head: "Partition", cell: (row) => row.partition },
      { head: "Blocked at offset", isNumber: true, cell: (row) => count(row.offset) },
      { head: "Transaction", cell: (row) => (row.transaction ? named(row.transaction) : `of producer ${row.producer}; no coordinator reports it`) },
      { head: "Open for", isNumber: true, cell: (row) => span(row.openForMs) },
    ]),
    shown.pager);
}

/** @param {Transaction} transaction */
const abort = ({ id, startedAtMs }) => ask("Abort the transaction",
  h("p", {}, "The records that ", named(id), " wrote in this transaction will be aborted. Its producer will be fenced and must reinitialize."),
  "Abort", () => post("abort-transaction", { id, startedAtMs }));

/** @param {TransactionsPage} page @param {Fields} _query @param {Welcome} welcome */
export function view({ open, paging, heldBack }, _query, welcome) {
  /** @type {Column<Transaction>[]} */
  const columns = [
    { head: "Transactional id", cell: (row) => named(row.id) },
    { head: "Open for", isNumber: true, cell: (row) => span(row.openForMs) },
    { head: "Timeout", isNumber: true, cell: (row) => span(row.timeoutMs) },
    { head: "State", cell: (row) => row.state },
    { head: "Partitions", cell: ({ partitions }) => [partitions.slice(0, 6).join(", "), partitions.length > 6 && ` and ${partitions.length - 6} more`] },
  ];
  if (!welcome.readOnly) {
    columns.push({ head: "Action", cell: (row) => button("Abort", () => abort(row), { class: "danger", "aria-label": `Abort ${visible(row.id)}` }) });
  }
  return [
    heading("Transactions", "Open transactions, oldest first."),
    heldBackCard(heldBack),
    card("Open transactions", table("Open transactions", open, (row) => row.id, columns), pager(paging)),
  ];
}
