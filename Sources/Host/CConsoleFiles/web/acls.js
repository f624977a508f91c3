// The ACLs tab of the Access page.

import { post } from "./api.js";
import { h } from "./dom.js";
import { visible } from "./format.js";
import { ask, badge, button, field, list, named, notice, select, valueOf } from "./widgets.js";

const purposes = { consumer: "Consume a topic in a group", producer: "Produce to a topic", single: "One operation on a resource" };

/** @param {string[]} values */
const asOptions = (values) => Object.fromEntries(values.map((value) => [value, value]));

/** @param {Fields} fields @returns {Rule[]} */
function rulesOf({ purpose, principal, host, match, permission, operation, type, name, topic, group, id }) {
  const common = { principal: principal.trim(), host: host.trim() || "*", allows: permission !== "deny" };
  const resources = purpose === "single" ? [[type, name ?? "kafka-cluster"]] : [["topic", topic], ["group", group], ["transactional id", id]];
  return resources.filter(([, name]) => name).map(([type, name]) =>
    ({ ...common, type, name: name.trim(), isPrefix: match === "prefix" && name.trim() !== "*", operation: operation ?? purpose }));
}

/** @param {Record<string, string[]>} operations By type of resource. */
export function addRules(operations) {
  const chosen = { purpose: "consumer", type: "topic" };
  /** @param {keyof chosen} name */
  const choosing = (name) => ({
    name, value: chosen[name],
    /** @param {Event} event */
    onchange(event) {
      chosen[name] = valueOf(event);
      show();
    },
  });

  function show() {
    const { purpose, type } = chosen;
    const [isSingle, name] = [purpose === "single", { required: true, placeholder: "a name, or * for all" }];
    const isNamed = !isSingle || type !== "cluster";
    const content = [
      field("User", { name: "principal", ...name }),
      select("Purpose", choosing("purpose"), purposes),
      h("div.pair", { key: purpose },
        !isSingle && field("Topic", { name: "topic", ...name }),
        purpose === "consumer" && field("Group", { name: "group", ...name }),
        purpose === "producer" && field("Transactional id", { name: "id", placeholder: "none" }),
        isSingle && [
          select("Permission", { name: "permission" }, { allow: "Allow", deny: "Deny" }),
          select("Resource type", choosing("type"), asOptions(Object.keys(operations).sort())),
          select("Operation", { name: "operation", key: type }, asOptions([...operations[type].slice(1), operations[type][0]])),
          isNamed && field("Resource name", { name: "name", ...name }),
        ],
        isNamed && select("Names match", { name: "match" }, { exact: "Exactly", prefix: "As prefixes" }),
        field("Host", { name: "host", placeholder: "any, or 10.0.0.0/8" })),
    ];
    ask("New ACL", content, "Add", (fields) => post("add-acls", { rules: rulesOf(fields) }));
  }
  show();
}

/** @param {RuleRow} row */
const words = ({ rule, resource }) =>
  visible(`${rule.allows ? "allow" : "deny"} ${rule.operation} on ${resource} to ${rule.principal}${rule.host === "*" ? "" : ` from ${rule.host}`}`);

/** @param {RuleRow} row */
const remove = (row) => ask("Delete the ACL", [
  h("p", {}, h("code", {}, words(row))),
  notice("warn", row.rule.allows ? "Clients that rely on this ACL will be denied at once." : "Other ACLs may then allow this operation."),
], "Delete", () => post("delete-acl", { rule: row.rule }));

/** @param {RuleRow[]} rows @param {Paging} paging @param {boolean} mayChange */
export function rulesList(rows, paging, mayChange) {
  /** @type {Column<RuleRow>[]} */
  const columns = [
    { head: "Principal", sort: "principal", cell: ({ rule }) => named(rule.principal) },
    { head: "Permission", sort: "permission", cell: ({ rule }) => (rule.allows ? badge("good", "Allow") : badge("bad", "Deny")) },
    { head: "Operation", sort: "operation", cell: ({ rule }) => rule.operation },
    { head: "Resource", sort: "resource", cell: ({ resource }) => named(resource) },
    { head: "Host", sort: "host", cell: ({ rule }) => (rule.host === "*" ? "any" : named(rule.host)) },
  ];
  /** @param {RuleRow} row */
  const cell = (row) => button("Delete", () => remove(row), { class: "danger", "aria-label": `Delete ${words(row)}` });
  if (mayChange) columns.push({ head: "Action", isAction: true, cell });
  return list("ACLs", rows, paging, ({ rule }) => JSON.stringify(rule, Object.keys(rule).sort()), columns);
}
