// Compares the five models, as `roster topology compare` does. The members compute all of it.

import { call } from "./api.js";
import { chosenModel } from "./chosen.js";
import { h } from "./dom.js";
import { polled } from "./poll.js";
import { count, figure, lossName, unit } from "./words.js";

// additions are what a preset can get, by the field of the request.
const additions = { submission: "submission", tasks: "Stalwart's tasks", rebalance_sessions: "even out sessions" };
const lossKinds = ["node", "zone", "region"];

// mostNamed is the largest number of losses that one cell names.
const mostNamed = 3;

const added = new Set();
let chosen = ""; // the model whose plan is shown

export function models(status, draw) {
  const wanted = Object.keys(additions).filter((name) => added.has(name));
  const request = { ...Object.fromEntries(wanted.map((name) => [name, true])), stale: status.stale };
  const key = JSON.stringify([request, status.topology?.revision]);
  const { value, problem } = polled("models", key, () => call("ModelService/CompareModels", request, 120), draw);
  const toggle = (name) => () => {
    if (!added.delete(name)) added.add(name);
    draw();
  };
  const choose = (model) => {
    chosen = model === chosen ? "" : model;
    draw();
  };
  const row = value?.models.find(({ model }) => model === chosen);
  return [
    h("section", { id: "models" },
      h("h2", null, "The five models"),
      h("p", { class: "dim" }, "Each row is the preset of a model for these nodes. Click a model to see its plan. The cluster does not change."),
      h("p", { class: "actions" }, h("span", { class: "dim" }, "Add to each preset:"), Object.entries(additions).map(([name, title]) =>
        h("label", null, h("input", { type: "checkbox", name, checked: added.has(name), onchange: toggle(name) }), title))),
      problem && h("pre", { class: "problem", role: "alert" }, problem),
      !value && !problem && h("p", { class: "dim" }, "Comparing the models."),
      value && [h("div", { class: "scroll" }, table(value, choose)), notes(value)]),
    row && chosenModel(row, wanted, status, draw),
  ];
}

// table has a row for each model. A narrow window hides its head, and shows the data-label of each cell.
function table({ models, current_model }, choose) {
  const services = [...new Set(models.flatMap((row) => row.services.map(({ service }) => service)))];
  const metrics = [...new Set(models.flatMap((row) => row.busiest.map(({ metric }) => metric)))];
  const group = (title, columns) => columns > 0 && h("th", { scope: "colgroup", colspan: columns }, title);
  const heads = (titles, style) => titles.map((title) => h("th", { scope: "col", class: style }, title));
  return h("table", { class: "plain models" },
    h("thead", null,
      h("tr", null, h("th", { colspan: 2 }), group("Nodes for each service", services.length),
        group("Losses that interrupt a service", lossKinds.length), group("Moves", 1), group("Busiest node", metrics.length)),
      h("tr", null, heads(["model", "fits"]), heads(services, "number"), heads(lossKinds.map((kind) => `${kind}s`)),
        heads(["to get there"]), heads(metrics.map(unit), "number"))),
    h("tbody", null, models.map((row) => h("tr", { "data-key": row.model, class: !row.moves && "empty" },
      h("th", { scope: "row" },
        h("button", { type: "button", "aria-pressed": String(row.model === chosen), onclick: () => choose(row.model) }, row.model),
        row.model === current_model && h("small", { class: "good" }, " now")),
      h("td", { class: row.fits ? "good" : "bad", "data-label": "fits" }, row.fits ? "yes" : "no"),
      services.map((name) => h("td", { class: "number", "data-label": name }, String(row.services.find(({ service }) => service === name)?.nodes ?? "–"))),
      lossKinds.map((name) => lossCell(name, row.losses.find(({ kind }) => kind === name))),
      h("td", { class: "line", "data-label": "moves" }, moves(row.moves)),
      metrics.map((name) => h("td", { class: "number line", "data-label": `busiest node, ${unit(name)}` }, row.moves ? load(row.busiest.find(({ metric }) => metric === name)) : "–"))))));
}

function lossCell(name, losses) {
  const cell = { class: "line", "data-label": `lost ${name}s that interrupt` };
  if (!losses) return h("td", cell, "–");
  const { interrupting, cases, interruptions } = losses;
  const names = interruptions.slice(0, mostNamed).map(({ lost }) => lost).join(", ");
  return h("td", { ...cell, title: interruptions.map(({ kind, lost }) => lossName(kind, lost)).join(", ") },
    h("div", { class: `whole ${interrupting > 0 ? "bad" : "good"}` }, `${interrupting} of ${cases}`),
    h("small", { class: "dim" }, names, interrupting > mostNamed && ", …"));
}

function moves(plan) {
  if (!plan) return "–";
  const { starts = 0, stops = 0 } = plan.summary ?? {};
  return starts + stops === 0 ? "none" : h("span", { class: "whole" }, `${count(starts, "start")}, ${count(stops, "stop")}`);
}

function load(busiest) {
  if (!busiest) return "unknown";
  return `${busiest.unknown_services.length > 0 ? "at least " : ""}${figure(busiest.value)}`;
}

// notes says why models do not fit, and what the table leaves out.
function notes({ models, current_model }) {
  const unknown = models.flatMap((row) => row.busiest).filter((busiest) => busiest.unknown_services.length > 0)
    .map(({ metric, unknown_services }) => `The ${metric} of ${unknown_services.join(", ")} are unknown.`);
  return h("ul", { class: "sentences" },
    models.filter((row) => !row.fits).map((row) => h("li", { class: "warn" }, `${row.model} does not fit: ${row.obstacles[0].text}`)),
    current_model === "mixed" && h("li", { class: "dim" }, "The current topology is mixed: it follows none of these models."),
    [...new Set(unknown)].map((text) => h("li", { class: "dim" }, text)));
}
