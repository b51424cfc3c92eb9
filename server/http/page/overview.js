// The cluster at a glance, as `roster status` shows it.

import { h } from "./dom.js";
import { findings } from "./findings.js";
import { spares } from "./health.js";
import { overviewCharts, withSessions } from "./load.js";
import { maintenance } from "./maintenance.js";
import { matrix } from "./matrix.js";
import { rollout } from "./rollout.js";
import { clock } from "./words.js";

export function overview({ headline, status, events, may }, draw) {
  return [
    headlineOf(headline, status),
    maintenance(status.maintenance),
    rollout(status, may, draw),
    h("div", null, overviewCharts(status, draw)),
    h("div", { class: "columns" },
      h("section", { class: "wide" }, h("h2", null, "Services and nodes"), matrix(withSessions(status, draw), draw)),
      h("div", null,
        survival(status.survival),
        spares(status.spares),
        balancers(status.balancers),
        h("section", null, h("h2", null, "Members"), members(status.members)),
        h("section", null, h("h2", null, "Events"), recent(events)))),
  ];
}

function headlineOf(headline, status) {
  const { topology } = status;
  const facts = topology
    ? [`topology ${topology.name}`, `revision ${topology.revision}`, status.settled ? "no changes pending" : "changes pending"]
    : ["no topology yet"];
  return h("section", { class: "headline" },
    h("h1", { class: `state ${status.state}` }, headline),
    h("p", { class: "dim" }, facts.join(" · ")),
    findings(status),
    openItems(status.open_items));
}

function openItems(count) {
  if (!count) return null;
  return h("p", { id: "open-items", class: "dim" },
    `Before production: ${count} ${count === 1 ? "item is" : "items are"} open; see `, h("code", null, "roster doctor"));
}

function survival(survives) {
  if (!survives) return null;
  const losses = [["any node", survives.any_node], ["any zone", survives.any_zone], ["any region", survives.any_region]];
  return h("section", null,
    h("h2", null, "Survives the loss of"),
    h("dl", { class: "facts" }, losses.map(([loss, yes]) => [h("dt", null, loss), h("dd", null, yes ? "yes" : "no")]),
      h("dt", null, "members, at the same time"), h("dd", null, String(survives.members))),
    (survives.any_zone || survives.any_region) && h("p", null, "This assumes that the store survives."),
    survives.unkept.map((reason) => h("p", { class: "warn" }, reason.text)));
}

const balancerStates = { works: ["works", ""], fails: ["takes no clients", "bad"] };

function balancers(all) {
  if (!all?.length) return null;
  return h("section", { id: "balancers" }, h("h2", null, "Balancers"), h("table", { class: "plain" }, h("tbody", null,
    all.map(({ name, state, ports }) => {
      const [word, colour] = balancerStates[state] ?? ["not known to work", "dim"];
      return h("tr", null, h("th", { scope: "row" }, name), h("td", { class: colour }, word), h("td", { class: "dim address" }, ports[0].host));
    }))));
}

function members(all) {
  const names = new Map(all.map((member) => [member.id, member.name || member.id]));
  return h("table", { class: "plain" }, h("tbody", null,
    [...all].sort((a, b) => a.name.localeCompare(b.name)).map((member) => {
      const [word, colour] = memberState(member);
      return [
        h("tr", null, h("th", { scope: "row" }, names.get(member.id)), h("td", { class: colour }, word), h("td", { class: "dim address" }, member.address)),
        member.state !== "silent" && member.unreached_by.length > 0 && h("tr", null, h("td"), h("td", { colspan: 2, class: "warn" },
          `cannot be reached by ${member.unreached_by.map((by) => names.get(by.member) ?? by.member).join(", ")}`)),
      ];
    })));
}

function memberState(member) {
  if (member.state === "silent") return ["no answer", "bad"];
  if (member.state !== "up" && member.state !== "unspecified" && member.state) return [member.state, "bad"];
  if (member.leader) return ["leader", ""];
  return member.voter ? ["follower", "dim"] : ["joining", "warn"];
}

function recent(events) {
  return h("ol", { class: "events" }, events.slice(0, 8).map((event) =>
    h("li", null, h("time", { datetime: event.time }, clock(event.time)), h("span", null, event.message?.text ?? event.kind))));
}
