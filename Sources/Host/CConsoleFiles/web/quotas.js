// The quotas tab of the Access page.

import { post } from "./api.js";
import { h } from "./dom.js";
import { size, visible } from "./format.js";
import { ask, button, field, list, muted, named, select, valueOf } from "./widgets.js";

/** @type {{name: string, head: string, example: string, format: (value: number) => string, isOfAddress?: boolean}[]} */
const kinds = [
  { name: "producer_byte_rate", head: "Produce", example: "10MiB", format: (value) => `${size(value)}/s` },
  { name: "consumer_byte_rate", head: "Fetch", example: "20MiB", format: (value) => `${size(value)}/s` },
  { name: "request_percentage", head: "Request time", example: "50", format: (value) => `${value}% of a core` },
  { name: "controller_mutation_rate", head: "Partition changes", example: "5", format: (value) => `${value}/s` },
  { name: "connection_creation_rate", head: "Connections", example: "50", format: (value) => `${value}/s`, isOfAddress: true },
];
const entities = { user: "A user", "client-id": "A client id", "user client-id": "A user with a client id", ip: "An address" };
/** @type {Fields} */
const labels = { user: "User", "client-id": "Client id", ip: "Address" };

/** The exact value, as a person would type it.
 * @param {string} name @param {number | undefined} value */
function typed(name, value) {
  if (value === undefined) return "";
  const power = name.includes("byte") && [3, 2, 1].find((power) => value % 1024 ** power === 0);
  return power ? `${value / 1024 ** power}${"KMG"[power - 1]}iB` : String(value);
}

/** Sends only the values that were changed.
 * @param {QuotaRow} [row] Undefined for a new entity. */
export function editQuotas(row) {
  let types = row?.entity.parts.map((part) => part.type) ?? ["user"];

  /** @param {Event} event */
  function onchange(event) {
    types = valueOf(event).split(" ");
    show();
  }

  function show() {
    const shown = kinds.filter(({ isOfAddress = false }) => isOfAddress === types.includes("ip"));
    const content = [
      row ? h("p", {}, "For ", named(row.name), ".") : select("Applies to", { onchange }, entities),
      !row && types.map((type) => h("div", { key: type }, field(labels[type], { name: type, placeholder: "empty: the default for all others" }))),
      h("div.pair", {}, shown.map(({ name, example }) =>
        h("div", { key: name }, field(name, { name, value: typed(name, row?.values[name]), placeholder: `no limit; for example ${example}` })))),
      h("p.muted", {}, "Each is a rate per second, which each node enforces separately."),
    ];
    ask(row ? "Edit quotas" : "New quota", content, "Save", (fields) => {
      const entity = row?.entity ?? { parts: types.map((type) => ({ type, name: fields[type].trim() || undefined })) };
      const changed = shown.filter(({ name }) => fields[name].trim() !== typed(name, row?.values[name]));
      return post("set-quotas", { entity, values: Object.fromEntries(changed.map(({ name }) => [name, fields[name].trim()])) });
    });
  }
  show();
}

/** @param {QuotaRow} row */
const remove = ({ entity, name }) => ask("Delete the quotas",
  h("p", {}, "All quotas of ", named(name), " will be deleted. Less specific quotas then apply, if there are any."),
  "Delete", () => post("delete-quotas", { entity }));

/** @param {QuotaRow[]} rows @param {Paging} paging @param {boolean} mayChange */
export function quotasList(rows, paging, mayChange) {
  /** @type {Column<QuotaRow>[]} */
  const columns = [{ head: "Applies to", sort: "name", cell: (row) => named(row.name) }];
  for (const { name, head, format } of kinds) {
    columns.push({ head, sort: name, isNumber: true, cell: ({ values: { [name]: value } }) => (value === undefined ? muted("–") : format(value)) });
  }
  /** @param {QuotaRow} row */
  const cell = (row) => [
    button("Edit", () => editQuotas(row), { "aria-label": `Edit quotas of ${visible(row.name)}` }),
    button("Delete", () => remove(row), { class: "danger", "aria-label": `Delete quotas of ${visible(row.name)}` }),
  ];
  if (mayChange) columns.push({ head: "Actions", isAction: true, cell });
  return list("Quotas", rows, paging, (row) => row.entity.parts.map(({ type, name }) => JSON.stringify([type, name])).join(), columns);
}
