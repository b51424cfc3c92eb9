// Shows a plan: the result first, then each wave with its moves and their reasons.

import { h } from "./dom.js";
import { compare, count } from "./words.js";

const actions = { start: "start", drain: "drain", stop: "stop", undrain: "cancel drain", change_pool: "change pool" };

// planned shows the answer to PlanTopology. services are those of the status.
export function planned({ plan, changes }, services) {
  return [
    h("h2", null, "Plan"),
    h("p", null, summary(plan, changes)),
    plan.below_floor.map((below) => h("p", { class: "bad" }, below.reason.text)),
    [...plan.shortages.map((shortage) => shortage.reason), ...plan.notices].map((reason) => h("p", { class: "warn" }, reason.text)),
    plan.unkept.map((reason) => h("p", { class: "bad" }, reason.text)),
    plan.waves.length > 0 && lowest(plan, services),
    changes.length > 0 && h("details", null, h("summary", null, count(changes.length, "change"), " in the file"),
      h("table", { class: "plain" }, h("tbody", null, changes.map((change) =>
        h("tr", null, h("th", { scope: "row" }, change.path), h("td", null, change.before || "–"), h("td", null, change.after || "–")))))),
    waves(plan.waves),
  ];
}

function summary(plan, changes) {
  if (plan.waves.length === 0) return changes.length === 0 ? "Nothing to change." : "Nothing starts, nothing stops.";
  const { starts, stops } = plan.summary;
  return [
    `${count(starts, "start")} and ${count(stops, "stop")} in ${count(plan.waves.length, "wave")}. `,
    plan.keeps_floors ? "Every service keeps its floor." : h("span", { class: "bad" }, "A service falls below its floor on the way."),
    ` ${timeOf(plan)}`,
  ];
}

// timeOf says how long a plan takes.
export function timeOf({ expected_duration: expected, max_duration: most }) {
  return most ? `It takes ${expected ? `about ${expected}, and ` : ""}at most ${most}, unless queued mail has to wait.` : "";
}

// lowest says how many nodes each service has at the worst moment of the change.
function lowest(plan, services) {
  return h("table", { class: "plain numbers" },
    h("thead", null, h("tr", null, ["ready nodes", "now", "fewest on the way", "floor"].map((title) => h("th", { scope: "col" }, title)))),
    h("tbody", null, Object.keys(plan.lowest_ready).sort(compare).map((name) => {
      const least = plan.lowest_ready[name];
      const { ready = 0, floor_in_force: floor = 0 } = services[name] ?? {};
      return h("tr", null, h("th", { scope: "row" }, name), h("td", null, String(ready)), h("td", { class: least < floor ? "bad" : "" }, String(least)), h("td", { class: "dim" }, String(floor)));
    })));
}

export function waves(all) {
  return h("ol", { class: "waves" }, all.map((wave, i) => h("li", null,
    all.length > 1 && h("h3", null, `Wave ${i + 1}`),
    groups([...wave.pool_changes, ...wave.moves]).map(group),
    wave.restarts.map((restart) => h("p", { class: "warn" },
      `${restart.daemon || "the daemon"} on ${restart.node} restarts, and with it ${restart.services.join(", ")}${restart.sessions ? `: ${count(restart.sessions, "session")} reconnect` : ""}`)))));
}

// groups returns the moves that do the same for the same pool.
function groups(moves) {
  return [...Map.groupBy(moves, (move) => [move.action, move.service, move.pool, move.stand_in].join(" ")).values()];
}

function group(moves) {
  const { action, service, stand_in } = moves[0];
  const nodes = moves.map((move) => move.node).sort(compare);
  return h("details", { "data-key": `${action} ${service} ${nodes}` },
    h("summary", null, h("b", null, stand_in && action === "start" ? "stand in" : actions[action] ?? action), ` ${service} on `, nodes.length <= 4 ? nodes.join(", ") : count(nodes.length, "node")),
    h("ul", null, moves.map((move) => h("li", { class: "dim" }, moves.length > 1 && `${move.node}: `, move.reason?.text))));
}
