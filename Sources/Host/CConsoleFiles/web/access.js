// The Access page, and its tab for the users who authenticate with a password.

import { addRules, rulesList } from "./acls.js";
import { Problem, post } from "./api.js";
import { h } from "./dom.js";
import { sentence, visible } from "./format.js";
import { editQuotas, quotasList } from "./quotas.js";
import { ask, badge, button, changes, field, filter, heading, list, named, notice, tabs } from "./widgets.js";

/** @param {string} [user] Undefined for a new user. */
function setPassword(user) {
  const secret = { type: "password", autocomplete: "new-password", required: true };
  const content = [
    !isSecureContext && notice("warn", "This connection has no TLS: what you type here can be read in transit."),
    user === undefined
      ? field("User", { name: "user", autocomplete: "off", required: true })
      : h("p", {}, "Clients of ", named(user), " need the new password for their next connection. The user's console logins end."),
    field("Password", { name: "password", ...secret }),
    field("Repeat the password", { name: "repeated", ...secret }),
  ];
  ask(user === undefined ? "New user" : "Change the password", content, user === undefined ? "Create" : "Save", async (fields) => {
    if (fields.password !== fields.repeated) throw new Problem(400, "the two passwords differ");
    return post("set-password", { user: user ?? fields.user.trim(), password: fields.password, isNew: user === undefined });
  });
}

/** @param {string} user @param {Welcome} welcome */
const deleteUser = (user, welcome) => ask("Delete the user", [
  h("p", {}, named(user), " will no longer be able to authenticate. Its open connections, ACLs and quotas remain."),
  user === welcome.user && notice("warn", "You are logged in as this user."),
], "Delete", () => post("delete-user", { user }));

/** @param {User[]} users @param {Paging} paging @param {boolean} mayChange @param {Welcome} welcome */
function usersList(users, paging, mayChange, welcome) {
  /** @type {Column<User>[]} */
  const columns = [
    { head: "User", sort: "name", cell: (user) => named(user.name) },
    { head: "Mechanisms", sort: "mechanisms", isWide: true, cell: (user) => user.mechanisms.map((mechanism) => badge("plain", mechanism)) },
  ];
  /** @param {User} user */
  const cell = ({ name }) => [
    button("Change password", () => setPassword(name), { "aria-label": `Change password of ${visible(name)}` }),
    button("Delete", () => deleteUser(name, welcome), { class: "danger", "aria-label": `Delete ${visible(name)}` }),
  ];
  if (mayChange) columns.push({ head: "Actions", isAction: true, cell });
  return list("Users", users, paging, (user) => user.name, columns, "No SCRAM users.");
}

/** @param {AccessPage} page @param {Fields} _query @param {Welcome} welcome */
export function view({ users, rules, quotas, paging, refusal, mayChange, operations = {} }, _query, welcome) {
  const primary = { class: "primary" };
  const add = users ? button("New user", () => setPassword(), primary)
    : rules ? button("New ACL", () => addRules(operations), primary) : button("New quota", () => editQuotas(), primary);
  return [
    heading("Access", "Who may connect, what they may do, and how fast.", !refusal && changes(welcome, mayChange && add)),
    tabs({ users: "Users", rules: "ACLs", quotas: "Quotas" }),
    refusal && notice("warn", sentence(refusal)),
    users && !welcome.mechanisms.length && notice("warn", "The console's listener does not authenticate users. Passwords apply only on SASL listeners."),
    rules && !welcome.enforcesRules && notice("warn", "This node does not enforce ACLs, because authorizer.class.name is not set."),
    paging && h("div.card", {},
      h("div.filters", {}, filter(users ? "Find a user" : rules ? "Find a principal or a resource" : "Find a user, a client id or an address")),
      users && usersList(users, paging, mayChange, welcome),
      rules && rulesList(rules, paging, mayChange),
      quotas && quotasList(quotas, paging, mayChange)),
  ];
}
