// The table of services and nodes, grouped by region and zone. In a large cluster a zone
// is one row, which can be opened.

import { h } from "./dom.js";
import { serviceWord } from "./health.js";
import { places } from "./places.js";
import { count, compare, nodeLink } from "./words.js";

// mostNodes is the largest number of nodes that are all shown at first.
const mostNodes = 60;

// marks are the states of a service on a node.
const marks = {
  ready: "ready", standin: "ready, as a stand-in", sick: "sick", unready: "starting or stopped", draining: "draining", down: "down", none: "",
};

// toggled has the zones whose nodes the user has shown or hidden.
const toggled = new Set();

// A past moment does not say why a service had no clients, so isPast changes that word.
export function matrix(status, draw, isPast = false) {
  const words = isPast ? { ...marks, unready: "sick or stopped" } : marks;
  if (status.nodes.length === 0) return h("p", { class: "dim" }, "No node has registered yet.");
  const services = Object.keys(status.services).sort(compare);
  const ready = Object.fromEntries(services.map((name) => [name, new Set(status.services[name].nodes)]));
  const markOf = (node, service) => mark(node, service, ready[service].has(node.id));
  const small = status.nodes.length <= mostNodes;
  const withProblems = small ? [] : status.nodes.filter((node) => hasProblem(node, services, markOf));
  const width = services.length + 1;

  const nodeRow = (node) => h("tr", { "data-key": node.id },
    h("th", { scope: "row" }, nodeLink(node.id), note(node), userShare(node) && h("small", { class: "dim" }, userShare(node))),
    services.map((service) => cell(node.id, service, markOf(node, service), words)));

  return [
    serviceList(status, services),
    h("div", { class: "scroll" }, h("table", { class: "matrix" },
      h("thead", null,
        h("tr", null, h("td"), services.map((name) => h("th", { scope: "col" }, name))),
        figures(status, services)),
      withProblems.length > 0 && h("tbody", { "data-key": "problems" },
        h("tr", { class: "place" }, h("th", { colspan: width, scope: "rowgroup" }, "Needs attention")),
        withProblems.slice(0, mostNodes).map(nodeRow),
        withProblems.length > mostNodes && h("tr", null, h("td", { colspan: width, class: "dim" }, `${count(withProblems.length - mostNodes, "more node")}`))),
      places(status.nodes).map(({ region, zone, nodes }) => {
        const key = `${region}/${zone}`;
        const open = small !== toggled.has(key);
        const toggle = () => {
          if (!toggled.delete(key)) toggled.add(key);
          draw();
        };
        return h("tbody", { "data-key": key },
          h("tr", { class: "place" },
            h("th", { scope: "rowgroup" },
              h("button", { type: "button", "aria-expanded": String(open), onclick: toggle }, placeName(region, zone), " ", h("small", null, count(nodes.length, "node")))),
            services.map((service) => open ? h("td") : share(service, nodes.map((node) => markOf(node, service))))),
          open && nodes.map(nodeRow));
      }))),
    legend(words),
  ];
}

function mark(node, service, ready) {
  const leaving = node.draining.includes(service);
  if (!leaving && !node.services.includes(service)) return "none";
  if (ready) return node.stand_ins.includes(service) ? "standin" : "ready";
  if (node.state === "down") return "down";
  if (leaving) return "draining";
  return serviceWord(node.health?.find((one) => one.service === service)) === "sick" ? "sick" : "unready";
}

function cell(node, service, state, words) {
  return h("td", { "data-service": state !== "none" && service, title: words[state] && `${service} on ${node}: ${words[state]}` },
    h("i", { class: `mark ${state}` }), words[state] && h("span", { class: "unseen" }, words[state]));
}

// figures returns the rows with the numbers of each service.
function figures(status, services) {
  const row = (name, value) => h("tr", null, h("th", { scope: "row" }, name), services.map((service) => value(status.services[service])));
  const counted = (what) => services.some((service) => status.services[service][what] !== null);
  return [
    row("ready", (s) => h("td", { class: `number ${colourOf(s)}` }, String(s.ready), s.ready < slots(s) && h("small", null, ` of ${slots(s)}`))),
    counted("sessions") && row("sessions", (s) => h("td", { class: "dim" }, s.sessions?.toLocaleString("en") ?? "–")),
    counted("queued_messages") && row("in the queue", (s) => h("td", { class: "dim" }, s.queued_messages?.toLocaleString("en") ?? "–")),
    row("floor", (s) => h("td", { class: "dim" }, String(s.floor), s.floor_in_force !== s.floor && h("small", null, ` (now ${s.floor_in_force})`))),
  ];
}

// serviceList has the same numbers with one row for each service. Phones show it instead.
function serviceList(status, services) {
  return h("table", { class: "plain numbers services" },
    h("thead", null, h("tr", null, ["service", "ready", "floor", "sessions", "queue"].map((title) => h("th", { scope: "col" }, title)))),
    h("tbody", null, services.map((name) => {
      const s = status.services[name];
      return h("tr", null, h("th", { scope: "row" }, name),
        h("td", { class: colourOf(s) }, s.ready >= slots(s) ? String(s.ready) : `${s.ready} of ${slots(s)}`),
        [s.floor, s.sessions, s.queued_messages].map((value) => h("td", { class: "dim" }, value?.toLocaleString("en") ?? "–")));
    })));
}

// slots returns how many nodes the pools want. Past moments do not say it.
function slots(service) {
  return service.slots ?? service.wanted - service.stand_ins.length;
}

function colourOf(service) {
  if (service.ready < service.floor_in_force) return "bad";
  return service.ready < Math.max(service.floor, slots(service)) ? "warn" : "";
}

// share says how many of the nodes of a closed zone serve a service.
function share(service, states) {
  const wanted = states.filter((state) => state !== "none" && state !== "draining").length;
  const ready = states.filter((state) => state === "ready" || state === "standin").length;
  if (wanted === 0) return h("td", null, h("i", { class: "mark none" }));
  return h("td", { "data-service": service, class: ready < wanted ? "warn" : "" }, ready < wanted ? `${ready}/${wanted}` : String(ready));
}

function hasProblem(node, services, markOf) {
  return node.state !== "up" || notes(node).length > 0 || services.some((service) => ["sick", "unready", "down", "standin", "draining"].includes(markOf(node, service)));
}

// notes returns the special conditions of a node.
export function notes(node) {
  return [
    node.state !== "up" && (node.planned_outage ? `${node.state} as planned` : node.state),
    (node.drained && "drained") || (node.being_drained && "draining") || (node.cordoned && "cordoned"),
    node.mode === "observe" && "observes", node.frozen && "frozen",
    ...new Set(node.health?.filter((service) => service.grade === "impaired").map(serviceWord)),
    ...node.above_share ?? [],
  ].filter(Boolean);
}

// userShare says how many of Dovecot's users a node has. A store has 256 groups.
export function userShare(node) {
  return node.user_groups > 0 && `${Math.max(1, Math.round(node.user_groups / 2.56))} % of users`;
}

function note(node) {
  const all = notes(node);
  return all.length > 0 && h("small", { class: node.state === "down" && !node.planned_outage ? "bad" : "warn" }, all.join(", "));
}

function placeName(region, zone) {
  if (zone) return [`zone ${zone}`, region && h("span", { class: "region" }, ` region ${region}`)];
  return region ? `region ${region}` : "no zone";
}

function legend(words) {
  return h("p", { class: "legend", "aria-hidden": "true" }, [["ready", "ready"], ["standin", "stand-in"], ["unready", words.unready], ["draining", "draining"], ["sick", "sick"], ["down", "down"]]
    .map(([state, word]) => h("span", null, h("i", { class: `mark ${state}` }), word)));
}
