// What happened, who caused it, and why.

import { call, retryAfter } from "./api.js";
import { h } from "./dom.js";
import { past } from "./past.js";
import { clock, compare, day, moment, who } from "./words.js";

const subjects = {
  "": "everything", "node.": "nodes", "service.": "services that became ready or not", "assignment.": "starts and stops", "floor.": "floors",
  "pool.": "sizes of pools", "maintenance.": "maintenance", "topology.": "topologies", "rollout.": "rollouts", "freeze.": "freezes", "safe_mode.": "safe mode", "member.": "members",
};
const periods = { "": "all that is kept", 1: "the last hour", 8: "the last 8 hours", 24: "the last day", 168: "the last week" };

const filter = { node: "", service: "", kind: "", hours: "" };
const page = 200;

// found has the events that match the filter, newest first, and question is what was asked
// for the newest of them.
const nothing = { events: [], next_page_token: "" };
let found = nothing;
let question = "";
let problem = "";

export function history(state, draw) {
  const { status, events } = state;
  const current = JSON.stringify([filter, events[0]?.index]);
  if (current !== question) {
    question = current;
    load(status, "", draw);
  }
  const set = (name) => (change) => {
    filter[name] = change.target.value.trim();
    found = nothing;
    draw();
  };
  const choice = (label, name, options) => h("label", null, label,
    h("select", { onchange: set(name) }, Object.entries(options).map(([value, text]) => h("option", { value, selected: filter[name] === value }, text))));
  const services = Object.fromEntries([["", "all"], ...Object.keys(status.services).sort(compare).map((name) => [name, name])]);
  return [
    h("form", { class: "filters", onsubmit: (event) => event.preventDefault() },
      choice("Time", "hours", periods),
      choice("Events of", "kind", subjects),
      choice("Service", "service", services),
      h("label", null, "Node", h("input", { type: "search", list: "nodes", placeholder: "all", onchange: set("node") })),
      h("datalist", { id: "nodes" }, status.nodes.map((node) => h("option", { value: node.id })))),
    past(state, filter.hours, draw),
    problem && h("p", { class: "problem", role: "alert" }, problem),
    found.events.length === 0 ? h("p", { class: "dim" }, "No event matches.") : days(found.events),
    found.events.some((event) => who(event.actor) === "local") && h("p", { class: "dim" }, 'A cluster without certificates names every caller "local".'),
    found.next_page_token && h("button", { type: "button", onclick: () => load(status, found.next_page_token, draw) }, "Show older events"),
  ];
}

// load reads the newest events, or the page of older ones that a token names.
async function load(status, token, draw) {
  const asked = question;
  const request = { stale: true, page_size: page, page_token: token, node: filter.node, service: filter.service, kind: filter.kind };
  if (filter.hours) request.start_time = new Date(Date.parse(status.time) - filter.hours * 3600_000).toISOString();
  try {
    const answer = await call("EventService/ListEvents", request);
    if (asked !== question) return; // the filter has changed meanwhile
    found = token ? { ...answer, events: [...found.events, ...answer.events] } : joined(answer, found);
    problem = "";
  } catch (error) {
    problem = error.message;
    setTimeout(() => { question = ""; draw(); }, retryAfter);
  }
  draw();
}

// joined keeps the older events that were read before, unless some are missing in between.
function joined(newest, before) {
  const name = (event) => `${event.index}.${event.ordinal}`;
  const last = newest.events.length > 0 && name(newest.events.at(-1));
  const at = before.events.findIndex((event) => name(event) === last);
  return at < 0 ? newest : { ...before, events: [...newest.events, ...before.events.slice(at + 1)] };
}

function days(events) {
  const groups = Map.groupBy(events, (event) => day(event.time));
  return [...groups].map(([date, all]) => h("section", { "data-key": date },
    h("h2", null, `${date}, UTC`),
    log(all)));
}

// log lists events with their time, their reason and who caused them.
export function log(events) {
  return h("ol", { class: "log" }, events.map((event) => h("li", { "data-key": `${event.index}.${event.ordinal}` },
    h("time", { datetime: event.time, title: moment(event.time) }, clock(event.time)),
    h("span", { class: /\.down$|fail|broken/.test(event.kind) ? "bad" : "" }, event.message?.text ?? event.kind,
      event.reason && h("span", { class: "dim" }, `: ${event.reason.text}`)),
    h("span", { class: "dim" }, who(event.actor)))));
}
