// One node: what it leads, and its settings.

import { settingsTable } from "./settings.js";
import { card, heading, link, list } from "./widgets.js";

/** @param {NodePage} page @param {Fields} query */
export const view = ({ leads, paging, settings }, query) => [
  heading(`Node ${query.name}`, "The partitions that it leads, and its settings."),
  card("Partitions led",
    list("Partitions led", leads, paging, (led) => led.topic, [
      { head: "Topic", sort: "topic", cell: (led) => link("topic", led.topic) },
      { head: "Count", sort: "partitions", isNumber: true, cell: (led) => led.partitions.length },
      { head: "Partitions", isWide: true, cell: (led) => led.partitions.join(", ") },
    ])),
  settings && card("Settings", settingsTable(settings, query)),
];
