// Asks for what this node wants: the admin token, a user of the cluster, or both.

import { post, sessionKey } from "./api.js";
import { h, redraw } from "./dom.js";
import { ask, field, form, notice, select, valueOf } from "./widgets.js";

let chosen = "";

/** @param {Event} event */
function choose(event) {
  chosen = valueOf(event);
  redraw();
}

/** @param {Welcome} welcome */
function fields({ asksForToken, mechanisms }) {
  const isByToken = (chosen || mechanisms[0]) === "OAUTHBEARER";
  return [
    !isSecureContext && notice("warn", "This connection has no TLS: what you type here can be read in transit."),
    asksForToken && field("Admin token", { name: "token", type: "password", autocomplete: "off", required: true }),
    mechanisms.length > 0 && [
      !isByToken && field("User", { name: "user", autocomplete: "username", required: true }),
      field(isByToken ? "Token from your identity provider" : "Password", { name: "password", type: "password", autocomplete: "current-password", required: true }),
    ],
    mechanisms.length > 1 && select("Mechanism", { name: "mechanism", onchange: choose }, Object.fromEntries(mechanisms.map((name) => [name, name]))),
  ];
}

/** @param {Fields} credentials */
async function logIn(credentials) {
  localStorage.setItem(sessionKey, await post("login", credentials));
  location.reload();
}

/** @param {Welcome} welcome */
export const loginPage = (welcome) => h("section.card.login", {},
  h("h1", {}, "Log in"),
  h("p.muted", {}, welcome.mechanisms.length ? "Use the credentials of a client of this cluster. The same ACLs apply." : "This node's admin port requires authentication."),
  form(fields(welcome), h("button.primary", {}, "Log in"), logIn));

/** For who may look already, and wants to change something.
 * @param {Welcome} welcome */
export const loginDialog = (welcome) => ask("Log in", fields(welcome), "Log in", logIn);
