// The subjects of the built-in schema registry.

import { h } from "./dom.js";
import { count, counted } from "./format.js";
import { languages, registerSubject } from "./register.js";
import { button, changes, filter, heading, link, list, muted } from "./widgets.js";

/** @param {SubjectRow} subject */
export const language = ({ type }) => languages[type ?? ""] ?? "–";

/** @param {SchemasPage} page @param {string} empty */
export const subjectsTable = ({ isServed, subjects, paging }, empty) => list("Subjects", subjects, paging, (row) => row.name, [
  { head: "Subject", sort: "name", cell: (row) => link("subject", row.name) },
  { head: "Type", cell: language },
  { head: "Versions", isNumber: true, cell: (row) => count(row.versions.length || undefined) },
  { head: "Latest id", isNumber: true, cell: (row) => row.id ?? "–" },
  { head: "Compatibility", cell: (row) => row.compatibility ?? "–" },
  { head: "Topic", cell: ({ topic }) => (topic ? link("topic", topic) : muted("none")) },
], isServed ? empty : "The built-in schema registry is off. Set schema-registry.listen on the nodes to turn it on.");

/** @param {SchemasPage} page @param {Fields} query @param {Welcome} welcome */
export const view = (page, query, welcome) => [
  heading("Schemas", counted(page.paging.total, "subject"),
    page.isServed && changes(welcome, button("Register a schema", registerSubject, { class: "primary" }))),
  h("div.card", {},
    page.isServed && h("div.filters", {}, filter("Find a subject")),
    subjectsTable(page, query.search ? "No subject matches." : "There are no subjects that you are authorized to see.")),
];
