// Writes one record, as plain text or encoded with a registered schema.

import { Problem, get, post } from "./api.js";
import { h } from "./dom.js";
import { sentence } from "./format.js";
import { optionalNumber, pairs } from "./topics.js";
import { ask, field, notice, select } from "./widgets.js";

/** @param {string} topic @param {string[]} subjects Those named after the topic. Any other can be typed. */
function schemaFields(topic, subjects) {
  const parts = Object.entries({ key: "Key", value: "Value" });
  return [
    h("p.muted", {}, "With a subject, the key or value is JSON, and is encoded with that subject's schema."),
    h("div.pair", {}, parts.map(([part, label]) => field(`${label} subject`, {
      name: `${part}Subject`, value: subjects.find((subject) => subject === `${topic}-${part}`), list: "subjects", autocomplete: "off",
      placeholder: "none: plain text",
    }))),
    h("datalist", { id: "subjects" }, subjects.map((value) => h("option", { value }))),
    h("details", {}, h("summary", {}, "Choose a version or a Protobuf message"),
      h("div.pair", {}, parts.map(([part, label]) => h("div.stack", {},
        field(`${label} version`, { name: `${part}Version`, type: "number", min: 1, max: 2 ** 31 - 1, placeholder: "the latest" }),
        field(`${label} message`, { name: `${part}Message`, placeholder: "the first" }))))),
  ];
}

/** @param {Fields} fields @param {string} part */
function schemaChoice(fields, part) {
  const [subject, version, message] = ["Subject", "Version", "Message"].map((name) => fields[part + name]);
  if (!subject && (version || message)) throw new Problem(400, `the ${part}'s version and message need a subject`);
  return subject ? { subject, version: optionalNumber(version), message: message || undefined } : undefined;
}

/** @param {TopicRow} topic */
export async function produce({ name, partitions }) {
  const schemas = await /** @type {Promise<TopicSubjects>} */ (get("topic-subjects", { name })).then(
    ({ hasRegistry, subjects }) => hasRegistry && schemaFields(name, subjects),
    (error) => [notice("warn", sentence(`the topic's subjects are not known: ${Problem.of(error).message}`)), schemaFields(name, [])]);
  const content = [
    field("Key", { name: "key", placeholder: "none" }),
    field("Value", { name: "value", rows: 6 }, "textarea"),
    select("If left empty", { name: "empty" }, { "": "Write an empty string", none: "Write null (a tombstone)" }),
    schemas,
    field("Headers, one per line", { name: "headers", placeholder: "name=text" }, "textarea"),
    h("div.pair", {},
      field("Partition", { name: "partition", type: "number", min: 0, max: partitions - 1, placeholder: "chosen by key" }),
      select("Plain text in a topic with a schema", { name: "schema" }, { "": "Write nothing", ignore: "Write plain text anyway" })),
  ];
  ask("Produce a record", content, "Produce", (fields) => post("produce", {
    topic: name, key: fields.key || undefined, value: fields.value || (fields.empty ? undefined : ""), headers: pairs(fields.headers),
    partition: optionalNumber(fields.partition), keySchema: schemaChoice(fields, "key"), valueSchema: schemaChoice(fields, "value"),
    ignoreSchema: !!fields.schema,
  }));
}
