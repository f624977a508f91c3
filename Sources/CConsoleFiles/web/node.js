// One node: what it leads, and its settings.

import { settingsTable } from "./settings.js";
import { card, heading, link, pager, table } from "./widgets.js";

/** @param {NodePage} page @param {Fields} query */
export const view = ({ leads, paging, settings }, query) => [
  heading(`Node ${query.name}`, "The partitions that it leads, and its settings."),
  card("Partitions led",
    table("Partitions led", leads, (led) => led.topic, [
      { head: "Topic", cell: (led) => link("topic", led.topic) },
      { head: "Partitions", cell: (led) => led.partitions.join(", ") },
    ]),
    pager(paging)),
  settings && card("Settings", settingsTable(settings, query)),
];
