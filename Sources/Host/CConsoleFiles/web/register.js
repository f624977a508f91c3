// Registers a schema in two steps: the registry's compatibility check, and then the schema that it has checked.

import { Problem, address, get, post } from "./api.js";
import { h } from "./dom.js";
import { sentence, visible } from "./format.js";
import { askWithPreview } from "./reset.js";
import { button, closeDialog, dialog, field, named, notice, select } from "./widgets.js";

/** @type {Fields} */
export const languages = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };

/** @param {SchemaPreview} preview */
function describe({ verdict: { subject, compatible, compatibility, messages }, latest, existing }) {
  if (existing !== undefined) return notice("warn", `Version ${existing} already has this schema.`);
  if (latest === undefined) return notice("good", "The schema is valid. It will be the first version of ", named(subject), ".");
  if (compatibility === "NONE") return notice("warn", "The schema is valid. The compatibility level is NONE, so it was compared with no version.");
  return [
    notice(compatible ? "good" : "bad", compatible ? "Compatible with " : "Incompatible with ", named(subject), ` (${compatibility}).`),
    messages.length > 0 && h("ul.reasons", {}, messages.map((message) => h("li", {}, visible(message)))),
  ];
}

/** @param {Fields} fields */
const proposal = ({ subject, type, schema, references }) =>
  ({ subject, type, schema, references: references.split("\n").map((line) => line.trim()).filter(Boolean) });

/** @param {string} title @param {string | undefined} subject Undefined if the user names it. @param {SchemaDraft} draft */
function edit(title, subject, draft) {
  askWithPreview(title, {
    fields: () => [
      h("div.pair", {},
        field("Subject", { name: "subject", value: subject, readonly: subject !== undefined, required: true, placeholder: "orders-value", autocomplete: "off" }),
        select("Type", { name: "type", value: draft.type }, languages)),
      field("Schema", { name: "schema", value: draft.schema, rows: 12, required: true }, "textarea"),
      field("References, one per line", { name: "references", value: draft.references.join("\n"), placeholder: "name=subject:version" }, "textarea"),
    ],
    load: (fields) => /** @type {Promise<SchemaPreview>} */ (post("schema-preview", proposal(fields))),
    describe,
    isAllowed: ({ verdict, existing }) => verdict.compatible && existing === undefined,
    verb: () => "Register",
    async apply({ latest }, fields) {
      const done = await post("register-schema", { ...proposal(fields), latest });
      location.assign(address("subject", { name: fields.subject }));
      return done;
    },
  });
}

export const registerSubject = () => edit("Register a schema", undefined, { type: "AVRO", schema: "", references: [] });

/** Begins with the text of a version.
 * @param {string} name @param {number} version */
export async function registerVersion(name, version) {
  const title = "Register a new version";
  try {
    edit(title, name, await get("schema-draft", { name, version }));
  } catch (error) {
    dialog(title, h("div.stack", {}, notice("bad", sentence(Problem.of(error).message)), h("div.row.end", {}, button("Close", closeDialog))));
  }
}
