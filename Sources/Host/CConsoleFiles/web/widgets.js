// What several pages are made of.

import { Problem, address, route, varied } from "./api.js";
import { draw, h, part, reload } from "./dom.js";
import { count, sentence, visible } from "./format.js";

/** @param {string} text What a client has named. */
export const named = (text) => h("bdi", {}, visible(text) || "(no name)");

/** @param {string} page @param {string} name */
export const link = (page, name) => h("a", { href: address(page, { name }) }, named(name));

/** @param {Content[]} content */
export const muted = (...content) => h("span.muted", {}, content);

/** @param {"good" | "warn" | "bad" | "plain"} tone @param {Content} text */
export const badge = (tone, text) => h(`span.badge.${tone}`, {}, text);

/** @param {"good" | "warn" | "bad"} tone @param {Content[]} content */
export const notice = (tone, ...content) => h(`div.notice.${tone}`, {}, content);

/** @param {string} label @param {() => unknown} onclick @param {Attributes} more */
export const button = (label, onclick, more = {}) => h("button", { type: "button", onclick, ...more }, label);

/** @param {Content} title @param {Content} about @param {Content[]} actions */
export const heading = (title, about, ...actions) =>
  h("div.heading", {}, h("div", {}, h("h1", {}, title), h("p.muted", {}, about)), h("div.row", {}, actions));

/** @param {string} title @param {Content[]} content */
export const card = (title, ...content) => h("section.card", {}, h("h2", {}, title), content);

/** @param {Record<string, Content>} values */
export const figures = (values) =>
  h("dl.figures", {}, Object.entries(values).map(([label, value]) => h("div.card", {}, h("dt", {}, label), h("dd", {}, value))));

/** The heading of a column, which sorts the list if the column has a `sort` name. Numbers are sorted with the largest first.
 * @template Row @param {Column<Row>} column @param {Sorting} [sorting] */
function columnHead({ head, sort, isNumber, isCounted }, sorting) {
  const attributes = { scope: "col", class: isNumber && "number" };
  if (!sort || !sorting) return h("th", attributes, head);
  const direction = sorting.order === sort ? "ascending" : sorting.order === `-${sort}` && "descending";
  const next = (direction ? direction === "ascending" : isNumber || isCounted) ? `-${sort}` : sort;
  const onclick = () => location.replace(varied({ [sorting.orderKey]: next, [sorting.pageKey]: undefined }));
  return h("th", { ...attributes, "aria-sort": direction }, button(head, onclick, { class: "sort" }));
}

/** On a phone each row is a card, in which `data-label` names the cells.
 * @template Row @param {string} label @param {Row[]} rows @param {(row: Row) => string} key @param {Column<Row>[]} columns
 * @param {Sorting} [sorting] */
export function table(label, rows, key, columns, empty = `No ${label.toLowerCase()}.`, sorting) {
  if (!rows.length) return h("p.empty", {}, empty);
  const lines = rows.map((row) => h("tr", { key: key(row) }, columns.map(({ head, cell, isNumber, isWide, isAction }) =>
    h("td", { class: isNumber ? "number" : isAction ? "action" : isWide && "wide", "data-label": head }, cell(row)))));
  return h("div.scroll", { tabindex: 0, role: "group", "aria-label": label },
    h("table", { "aria-label": label },
      h("thead", {}, h("tr", {}, columns.map((column) => columnHead(column, sorting)))), h("tbody", {}, lines)));
}

/** @param {{size: number, total: number, page: number}} paging @param {string} key Of the page's number in the address. */
function pager({ size, total, page }, key) {
  const last = Math.min(total, (page + 1) * size);
  /** @param {number} to */
  const turn = (to) => () => location.assign(varied({ ...route().query, [key]: to }));
  return total > size && h("div.row.pager", {}, muted(`${count(page * size + 1)}–${count(last)} of ${count(total)}`),
    button("Previous", turn(page - 1), { disabled: page === 0 }), button("Next", turn(page + 1), { disabled: last === total }));
}

/** A page of a list that the browser has whole.
 * @template Row @param {Row[]} all @param {string} key */
export function paged(all, key, size = 50) {
  const page = Math.max(0, Math.min(parseInt(route().query[key]) || 0, Math.ceil(all.length / size) - 1));
  return { rows: all.slice(page * size, (page + 1) * size), pager: pager({ size, total: all.length, page }, key) };
}

/** One page of a list that the node sorts and cuts.
 * @template Row @param {string} label @param {Row[]} rows @param {Paging} paging @param {(row: Row) => string} key
 * @param {Column<Row>[]} columns @param {string} [empty] */
export const list = (label, rows, paging, key, columns, empty) =>
  [table(label, rows, key, columns, empty, { order: paging.sort, orderKey: "sort", pageKey: "page" }), pager(paging, "page")];

/** A list that the browser has whole, and sorts by its columns' `by`. As on the node, unknown values come last.
 * @template Row @param {string} label @param {Row[]} all @param {(row: Row) => string} key @param {Column<Row>[]} columns
 * @param {{name: string, order: string, size?: number}} options The list's name in the address, and its order if the address has none. */
export function wholeList(label, all, key, columns, { name, order, size }) {
  const sorting = { order: route().query[`${name}-sort`] ?? order, orderKey: `${name}-sort`, pageKey: name };
  const by = columns.find(({ sort }) => sort === sorting.order.replace(/^-/, ""))?.by ?? (() => 0);
  const sign = sorting.order.startsWith("-") ? -1 : 1;
  const sorted = [...all].sort((one, other) => {
    const [a, b] = [by(one), by(other)];
    return a === b ? 0 : a === undefined ? 1 : b === undefined ? -1 : a < b ? -sign : sign;
  });
  const { rows, pager } = paged(sorted, name, size);
  return [table(label, rows, key, columns, undefined, sorting), pager];
}

/** The buttons that change something, or in their place why there are none.
 * @param {Welcome} welcome @param {Content[]} buttons */
export function changes({ readOnly }, ...buttons) {
  if (!readOnly && buttons.some(Boolean)) return buttons;
  return h("p.read-only", {}, h("strong", {}, "Read-only. "), sentence(readOnly ?? "your ACLs allow no changes here; an administrator can add them under Access"));
}

/** @param {Fields} labels By their name in the address; the first is open at first. */
export function tabs(labels) {
  const { page, query } = route();
  const open = query.tab ?? Object.keys(labels)[0];
  return h("nav.tabs", { "aria-label": "Sections of this page" }, Object.entries(labels).map(([tab, label]) =>
    h("a", { href: address(page, { name: query.name, tab }), "aria-current": tab === open && "true" }, label)));
}

/** @param {Replicas} place */
export const replicas = (place) => place.replicas.map((node) =>
  place.missing.includes(node) ? badge("bad", `${node} out of sync`) : badge("plain", node));

/** @param {Event} event */
export const valueOf = (event) => /** @type {HTMLInputElement} */ (event.target).value;

/** @param {string} label @param {Attributes} attributes */
export const field = (label, attributes, tag = "input") => h("label", {}, label, h(tag, { spellcheck: "false", autocapitalize: "off", ...attributes }));

/** @param {string} label @param {Attributes} attributes @param {Fields} options Labels by value. */
export const select = (label, attributes, options) =>
  h("label", {}, label, h("select", attributes, Object.entries(options).map(([value, text]) => h("option", { value }, text))));

/** A choice that stands in the address.
 * @param {string} label @param {string} key @param {Fields} options @param {Query} also */
export const choice = (label, key, options, also = {}) =>
  select(label, { value: route().query[key] ?? "", onchange: (event) => location.replace(varied({ ...also, [key]: valueOf(event) })) }, options);

/** Text that stands in the address once the typing pauses.
 * @param {string} label @param {Attributes} attributes */
export function filter(label, key = "search", attributes = { type: "search", "aria-keyshortcuts": "/" }) {
  /** @param {Event} event */
  function oninput(event) {
    const input = /** @type {HTMLInputElement} */ (event.target);
    const typed = input.value;
    setTimeout(() => input.isConnected && input.value === typed && location.replace(varied({ [key]: typed })), 250);
  }
  return field(label, { value: route().query[key] ?? "", oninput, ...attributes });
}

/** A form that says why its action failed, and is not sent twice at a time.
 * @param {Content} content @param {Content} buttons @param {(fields: Fields) => Promise<void>} action */
export function form(content, buttons, action) {
  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    const element = /** @type {HTMLFormElement} */ (event.target);
    const alert = /** @type {Element} */ (element.querySelector("[role=alert]"));
    if (element.ariaBusy) return;
    element.ariaBusy = "true";
    draw(alert, []);
    try {
      await action(/** @type {Fields} */ (Object.fromEntries(new FormData(element))));
    } catch (error) {
      draw(alert, notice("bad", sentence(Problem.of(error).message)));
    }
    element.ariaBusy = null;
  }
  return h("form.stack", { onsubmit }, content, h("div", { role: "alert" }), h("div.row.end", {}, buttons));
}

const box = /** @type {HTMLDialogElement} */ (part("dialog"));
export const closeDialog = () => box.close();

/** Opens the dialog, or changes the open one.
 * @param {string} title @param {Content[]} content */
export function dialog(title, ...content) {
  if (!box.open) draw(box, []);
  draw(box, [h("h2", { id: "dialog-title" }, title), content]);
  if (!box.open) box.showModal();
}

/** A dialog that changes something.
 * @param {string} title @param {Content} content @param {string} verb
 * @param {(fields: Fields) => Promise<string | void>} action Returns what it has done; nothing keeps the dialog open. */
export function ask(title, content, verb, action) {
  const submit = h(verb.startsWith("Delete") ? "button.primary.danger" : "button.primary", {}, verb);
  dialog(title, form(content, [button("Cancel", closeDialog), submit], async (fields) => {
    const done = await action(fields);
    if (!done) return;
    closeDialog();
    const toast = part("toast");
    draw(toast, notice("good", sentence(done)));
    setTimeout(() => toast.textContent === sentence(done) && draw(toast, []), 6000);
    reload();
  }));
}
