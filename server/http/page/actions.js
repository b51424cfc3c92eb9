// What an operator can do to a node. Each action shows its effect first, and asks.

import { call, requestID } from "./api.js";
import { h } from "./dom.js";
import { sentences } from "./sentences.js";
import { timeOf, waves } from "./waves.js";
import { count } from "./words.js";

const drained = (n) => Boolean(n.settings?.drain);
const freezesOf = (n, status) => status.freezes.filter((freeze) => freeze.scope === `node:${n.id}`);
const assigned = (n) => n.assignments.map((assignment) => assignment.service).join(", ") || "no service";

function failed(n) {
  const ready = (name) => n.reports.some((report) => report.service === name && report.state === "serving" && !report.check_failed);
  const unready = n.assignments.filter((assignment) => assignment.wanted === "serving" && !ready(assignment.service));
  return [...new Set([...unready, ...n.backoffs].map((one) => one.service))];
}

// all has the actions. offered says whether one fits a node, effect describes it, and request
// has the fields of its call. reason is "optional" or "required".
const all = {
  Drain: {
    method: "NodeService/DrainNode", reason: "optional", offered: (n) => !drained(n), effect: drainEffect,
    request: (n, form) => ({ id: n.id, expected_generation: n.generation, reason: form.reason, allow_stop: form.allowStop }),
  },
  Undrain: { method: "NodeService/UndrainNode", offered: drained, effect: undrainEffect },
  Cordon: {
    method: "NodeService/CordonNode", reason: "optional", offered: (n) => !n.settings?.cordoned,
    effect: (n) => h("p", null, `${n.id} keeps what it has (${assigned(n)}), and no session ends. It gets no new service, and does not stand in for other nodes.`),
    request: (n, form) => ({ id: n.id, reason: form.reason }),
  },
  Uncordon: {
    method: "NodeService/UncordonNode", offered: (n) => n.settings?.cordoned,
    effect: (n) => h("p", null, `${n.id} can get new services again. If a pool lacks nodes, that may happen at once.`),
  },
  Freeze: {
    method: "FreezeService/CreateFreeze", reason: "required", hours: [1, 4, 24], offered: (n, status) => freezesOf(n, status).length === 0,
    effect: (n) => h("p", null, `Roster starts, drains and stops nothing on ${n.id}, also not for a repair. It keeps what it has (${assigned(n)}). Its agent still restarts a daemon that crashes.`),
    request: (n, form) => ({ scope: `node:${n.id}`, duration: `${form.hours * 3600}s`, reason: form.reason }),
  },
  Unfreeze: {
    method: "FreezeService/DeleteFreeze", offered: (n, status) => freezesOf(n, status).length > 0,
    effect: (n, status) => [h("p", null, `Moves that wait for ${n.id} begin. These freezes end:`), sentences(freezesOf(n, status).map((freeze) => freeze.reason), 3)],
    request: (n) => ({ scope: `node:${n.id}` }),
  },
  Retry: {
    method: "NodeService/RetryNode", offered: (n) => failed(n).length > 0,
    effect: (n) => h("p", null, `Roster ends the retry backoff of ${failed(n).join(", ")} on ${n.id}, and its agent tries to start what is assigned there at once.`),
  },
};

// planOf returns the plan with some drains. Without a topology there is none.
async function planOf(status, drains) {
  return status.topology ? (await call("TopologyService/PlanTopology", drains)).plan : null;
}

function moves(plan) {
  if (!plan) return h("p", { class: "dim" }, "This cluster cannot show the moves.");
  return [plan.shortages.map((shortage) => h("p", { class: "warn" }, shortage.reason.text)), plan.waves.length > 0 ? waves(plan.waves) : h("p", null, "Nothing starts, nothing stops.")];
}

async function drainEffect(n, status) {
  const [plan, stop] = await Promise.all([planOf(status, { drain: [n.id] }), call("NodeService/CheckStop", { nodes: [n.id], drain: true })]);
  const stopped = plan?.waves.flatMap((wave) => wave.moves).filter((move) => move.node === n.id && move.action === "stop").map((move) => move.service);
  const stay = plan ? n.assignments.map((assignment) => assignment.service).filter((name) => !stopped.includes(name)) : [];
  return [
    !stop.ok && stop.reasons.map((reason) => h("p", { class: "bad" }, reason.text)),
    h("p", null, `Other nodes start the services of ${n.id} first. Then its sessions end. `, plan && timeOf(plan)),
    stay.length > 0 && h("p", { class: "bad" }, `The drain cannot finish now: ${stay.join(", ")} would stay on ${n.id}.`),
    stop.members.length > 0 && h("p", { class: "warn" }, `Member ${stop.members.join(", ")} runs on this host. The drain does not stop it.`),
    stop.warnings.map((reason) => h("p", { class: "warn" }, reason.text)),
    moves(plan),
  ];
}

async function undrainEffect(n, status) {
  const [plan, stop] = await Promise.all([planOf(status, { undrain: [n.id] }), call("NodeService/CheckStop", { nodes: [n.id] })]);
  return [
    stop.warnings.filter((reason) => reason.code === "COMMAND_MAY_RUN").map((reason) => h("p", { class: "bad" }, reason.text)),
    h("p", null, `${n.id} can get services again. Services that still drain serve again.`),
    moves(plan),
  ];
}

// form is the open action, or null. It keeps the record of the node for which the effect was shown.
let form = null;
addEventListener("hashchange", () => { form = null; });

export function actions({ status, may }, n, draw) {
  const offered = Object.keys(all).filter((name) => may.has(all[name].method) && all[name].offered(n, status));
  return h("div", { id: "actions" },
    h("p", { class: "actions" }, offered.map((name) =>
      h("button", { type: "button", "data-key": name, "aria-expanded": String(form?.name === name), onclick: () => open(name, n, status, draw) }, name))),
    form && question(form, status, draw));
}

async function open(name, n, status, draw) {
  const own = { name, n, effect: null, problem: "", busy: true, reason: "", hours: all[name].hours?.[0], allowStop: false };
  form = own;
  draw();
  try {
    own.effect = h("div", null, await all[name].effect(n, status));
  } catch (error) {
    own.problem = error.message;
  }
  own.busy = false;
  draw();
}

function question(own, status, draw) {
  const action = all[own.name];
  const set = (name, property = "value") => (event) => {
    own[name] = event.target[property];
    draw();
  };
  const submit = (event) => {
    event.preventDefault();
    carryOut(own, status, draw);
  };
  const needsConsent = own.allowStop || /allow.stop/.test(own.problem);
  return h("form", { class: "effect", "data-key": own.name, onsubmit: submit },
    h("h2", null, `${own.name} ${own.n.id}?`),
    own.effect?.cloneNode(true) ?? h("div", null, own.busy && h("p", { class: "dim" }, "Planning")),
    action.hours && h("label", null, "For ", h("select", { onchange: set("hours") }, action.hours.map((value) => h("option", { value }, count(value, "hour"))))),
    action.reason && h("label", null, `Reason, for other operators (${action.reason})`, h("input", { type: "text", name: "reason", oninput: set("reason") })),
    h("div", null,
      own.problem && h("p", { class: "problem", role: "alert" }, own.problem),
      needsConsent && h("label", null, h("input", { type: "checkbox", checked: own.allowStop, onchange: set("allowStop", "checked") }), " Drain it anyway, as with --allow-stop.")),
    h("p", { class: "actions" },
      h("button", { type: "submit", class: "main", disabled: own.busy || !own.effect || (action.reason === "required" && !own.reason.trim()) }, `${own.name} ${own.n.id}`),
      h("button", { type: "button", onclick: () => { form = null; draw(); } }, "Cancel")));
}

async function carryOut(own, status, draw) {
  const { method, request = (n) => ({ id: n.id }) } = all[own.name];
  own.busy = true;
  draw();
  try {
    await call(method, { request_id: requestID(status.time), ...request(own.n, own) });
    if (form === own) form = null;
  } catch (error) {
    own.problem = error.message;
  }
  own.busy = false;
  draw();
}
