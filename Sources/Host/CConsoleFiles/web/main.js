// Shows the page that the address names, and keeps it live while somebody looks.

import { Problem, address, events, get, post, route, sessionKey } from "./api.js";
import { draw, h, part } from "./dom.js";
import { sentence, visible } from "./format.js";
import { badge, button, closeDialog, heading, muted, named, notice } from "./widgets.js";

/** @type {Record<string, {section: string, load: () => Promise<PageModule>}>} */
const pages = {
  cluster: { section: "Cluster", load: () => import("./cluster.js") },
  node: { section: "Cluster", load: () => import("./node.js") },
  topics: { section: "Topics", load: () => import("./topics.js") },
  topic: { section: "Topics", load: () => import("./topic.js") },
  groups: { section: "Groups", load: () => import("./groups.js") },
  group: { section: "Groups", load: () => import("./group.js") },
  "offset-history": { section: "Groups", load: () => import("./offset-history.js") },
  transactions: { section: "Transactions", load: () => import("./transactions.js") },
  schemas: { section: "Schemas", load: () => import("./schemas.js") },
  subject: { section: "Schemas", load: () => import("./subject.js") },
  mirrors: { section: "Mirrors", load: () => import("./mirrors.js") },
  access: { section: "Access", load: () => import("./access.js") },
};

/** @type {Welcome | undefined} */
let welcome;
/** What is shown. It stays while only a filter changes, so that nothing flickers.
 * @type {{subject: string, section?: string, view?: () => Content, notes?: string[], problem?: Problem}} */
let shown = { subject: "" };
let watching = new AbortController();
let isPaused = false;

function bar() {
  const sections = welcome?.isAdmitted ? ["Cluster", "Topics", "Groups", "Transactions", "Schemas", "Mirrors", "Access"] : [];
  const state = isPaused ? badge("warn", "Paused") : shown.problem ? badge("bad", "Not live") : badge("good", "Live");
  return [
    button("Skip to content", () => part("page").focus(), { class: "skip" }),
    h("a.brand", { href: address("cluster") }, h("img", { src: "icon.svg", alt: "", width: 26, height: 26 }), "Martlet"),
    h("nav.tabs", { "aria-label": "Main" }, sections.map((section) =>
      h("a", { href: address(section.toLowerCase()), "aria-current": section === shown.section && "page" }, section))),
    h("div.row", {},
      welcome?.isAdmitted && [state, button(isPaused ? "Resume" : "Pause", togglePause)],
      button("◐", toggleTheme, { "aria-label": "Switch between light and dark" }),
      welcome?.user && muted(named(welcome.user)),
      welcome?.isLoggedIn ? button("Log out", logOut) : welcome?.isAdmitted && welcome.asksForToken && button("Log in", logIn)),
  ];
}

function render() {
  const { subject, section, view, notes = [], problem } = shown;
  draw(part("bar"), bar());
  draw(part("page"), [
    h("div", { role: "alert" }, problem && notice("bad", sentence(problem.message), view && " The data below is the last that was received.")),
    h("div.stack", {}, notes.map((note) => notice("warn", sentence(note)))),
    h("div.stack", { key: subject }, view ? view() : heading(section ?? "Martlet", !problem && "Loading…")),
    welcome?.isAdmitted && h("p.footer", {}, `Martlet ${welcome.version}, seen through node ${welcome.node}.`),
  ]);
}

/** @param {Problem} problem */
function fail(problem) {
  // What is gone or forbidden is not shown any longer.
  if (problem.status >= 400 && problem.status < 500) shown.view = shown.notes = undefined;
  shown.problem = problem;
  render();
}

/** A browser does not ask again for a module that failed to load. So the document is loaded anew, once the node answers.
 * @param {unknown} error @returns {Promise<never>} */
async function startOver(error) {
  await get("session");
  setTimeout(() => location.reload(), 1000);
  throw error;
}

/** @param {AbortSignal} signal */
async function follow(signal) {
  const { page, query } = route();
  if (!Object.hasOwn(pages, page)) return fail(new Problem(404, `the console has no page ${page}`));
  const viewer = (welcome ??= /** @type {Welcome} */ (await get("session")));
  if (!viewer.isAdmitted) {
    const { loginPage } = await import("./login.js").catch(startOver);
    shown = { subject: "login", view: () => loginPage(viewer) };
    return render();
  }
  const module = await pages[page].load().catch(startOver);
  for await (const event of events(page, query, signal)) {
    if (signal.aborted) return;
    if (event instanceof Problem) {
      if (event.status === 401) throw event;
      fail(event);
      continue;
    }
    // The node sends what the module of the same name takes.
    const data = /** @type {never} */ (event);
    module.note?.(data, query);
    shown = { ...shown, view: () => module.view(data, query, viewer), notes: Reflect.get(event, "notes"), problem: undefined };
    render();
    if (isPaused) return watching.abort();
  }
}

async function open() {
  watching.abort();
  if (document.hidden) return;
  const { signal } = (watching = new AbortController());
  const { page, query } = route();
  const subject = welcome?.isAdmitted === false ? "login" : address(page, { name: query.name });
  if (subject !== shown.subject) {
    closeDialog();
    // Not for the first page: both have the browser lay it out, before its data is even asked for.
    if (shown.subject) {
      part("page").focus();
      scrollTo(0, 0);
    }
    shown = { subject, section: pages[page]?.section };
    document.title = [visible(query.name ?? ""), shown.section, "Martlet"].filter(Boolean).join(" · ");
    render();
  }
  try {
    await follow(signal);
  } catch (error) {
    if (signal.aborted) return;
    const problem = Problem.of(error);
    if (problem.status === 401 && welcome?.isLoggedIn) return location.reload();
    fail(problem);
    // A node that was restarted has forgotten the session.
    if (problem.status === 401) welcome = undefined;
    setTimeout(() => signal.aborted || open(), 2000);
  }
}

function togglePause() {
  isPaused = !isPaused;
  if (isPaused) watching.abort();
  else open();
  render();
}

function toggleTheme() {
  const { dataset } = document.documentElement;
  const other = matchMedia("(prefers-color-scheme: dark)").matches ? "light" : "dark";
  dataset.theme = dataset.theme === other ? "" : other;
  localStorage.setItem("martlet-theme", dataset.theme);
}

async function logIn() {
  if (welcome) (await import("./login.js").catch(startOver)).loginDialog(welcome);
}

function logOut() {
  watching.abort();
  post("logout", {}).finally(() => {
    localStorage.removeItem(sessionKey);
    location.reload();
  });
}

document.documentElement.dataset.theme = localStorage.getItem("martlet-theme") ?? "";
for (const name of ["hashchange", "visibilitychange", "reload"]) addEventListener(name, open);
addEventListener("redraw", render);
addEventListener("storage", (event) => event.key === sessionKey && location.reload());
addEventListener("keydown", (event) => {
  const search = document.querySelector("input[type=search]");
  if (event.key !== "/" || !(search instanceof HTMLElement) || document.activeElement?.matches("input, textarea")) return;
  event.preventDefault();
  search.focus();
});
open();
