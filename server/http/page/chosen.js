// Shows one of the five models: its losses, its plan, and the commands that apply it.

import { call, encode } from "./api.js";
import { h } from "./dom.js";
import { polled } from "./poll.js";
import { planned } from "./waves.js";
import { lossName } from "./words.js";

// chosenModel shows a row of the comparison. additions are the fields of its request that are true.
export function chosenModel(row, additions, status, draw) {
  return h("section", { id: "chosen", class: "columns even", "data-key": row.model, "aria-live": "polite" },
    h("div", null,
      h("h2", null, `Change to ${row.model}`),
      row.obstacles.map((reason) => h("p", { class: "warn" }, reason.text)),
      row.fits && commands(row, additions),
      row.source && h("details", null, h("summary", null, "The file"), h("pre", null, row.source)),
      row.moves && interruptions(row.losses)),
    h("div", null, row.moves && plan(row, status, draw)));
}

const flag = (field) => `--${field.replaceAll("_", "-")}`;

function commands({ model, moves }, additions) {
  const file = `${model}.yaml`;
  const preset = ["roster topology preset", model, ...additions.map(flag), ">", file];
  const apply = ["roster topology apply -f", file, ...moves.needs.map(flag)];
  return [
    h("p", null, "Write its topology, and apply it:"),
    h("pre", { id: "commands" }, `${preset.join(" ")}\n${apply.join(" ")}`),
  ];
}

function interruptions(losses) {
  const listed = losses.flatMap((ofKind) => ofKind.interruptions);
  const more = losses.reduce((sum, ofKind) => sum + ofKind.interrupting, 0) - listed.length;
  return [
    h("h3", null, listed.length > 0 ? "Single losses that interrupt a service" : "No single loss interrupts a service"),
    h("dl", { class: "pairs" }, listed.map((loss) => [h("dt", null, lossName(loss.kind, loss.lost)), h("dd", null, cost(loss))])),
    more > 0 && h("p", { class: "dim" }, `${more} more: \`roster survive\` examines them all.`),
  ];
}

function cost({ services, lasting_services: lasting }) {
  const short = services.filter((service) => !lasting.includes(service));
  const parts = [];
  if (short.length > 0) parts.push(`${short.join(", ")}, until failover`);
  if (lasting.length > 0) parts.push(`${lasting.join(", ")}, also after failover`);
  return parts.join("; ");
}

function plan({ model, source }, status, draw) {
  const request = { source: encode(source), file_name: `${model}.yaml`, stale: status.stale };
  const key = JSON.stringify([request, status.topology?.revision]);
  const { value, problem } = polled("model's plan", key, () => call("TopologyService/PlanTopology", request, 120), draw);
  if (problem) return h("pre", { class: "problem", role: "alert" }, problem);
  return value ? planned(value, status.services) : h("p", { class: "dim" }, "Planning.");
}
