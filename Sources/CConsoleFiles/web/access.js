// The rules of who may do what, and the users who log in with a password.

import { h } from "./dom.js";
import { badge, filter, heading, named, pager, table, tabs } from "./widgets.js";

/** @param {AccessPage} page */
export const view = ({ rules, users, paging }) => [
  heading("Access", ["Managed with ", h("code", {}, "martlet acls"), " and ", h("code", {}, "martlet users"), "."]),
  tabs({ users: "Users", rules: "ACLs" }),
  h("div.card", {},
    h("div.filters", {}, filter(rules ? "Find a principal or a resource" : "Find a user")),
    rules && table("ACLs", rules, (rule) => [rule.principal, rule.allows, rule.operation, rule.resource, rule.host].join(), [
      { head: "Principal", cell: (rule) => named(rule.principal) },
      { head: "Permission", cell: (rule) => (rule.allows ? badge("good", "Allow") : badge("bad", "Deny")) },
      { head: "Operation", cell: (rule) => rule.operation },
      { head: "Resource", cell: (rule) => named(rule.resource) },
      { head: "Host", cell: (rule) => (rule.host === "*" ? "any" : named(rule.host)) },
    ], "No ACLs."),
    users && table("Users", users, (user) => user.name, [
      { head: "User", cell: (user) => named(user.name) },
      { head: "Mechanisms", cell: (user) => user.mechanisms.map((mechanism) => badge("plain", mechanism)) },
    ]),
    pager(paging)),
];
