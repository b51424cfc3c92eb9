// Shows what would happen if nodes, zones, regions or members were lost.

import { call, encode, retryAfter } from "./api.js";
import { dangers, fixText } from "./dangers.js";
import { h } from "./dom.js";
import { file } from "./plan.js";
import { site } from "./site.js";
import { waves } from "./waves.js";
import { compare, count, moment } from "./words.js";

const lost = new Set();
let edited = false; // whether to use the file of the Plan view, not the topology in force
let past = null; // the time and the nodes of a past moment. Null: the live cluster

// tryMoment opens this view with the nodes of a past status. Those that were down are lost.
// Nodes that were removed since then are left out, as the members no longer know them.
export function tryMoment({ time, nodes }, { nodes: registered }) {
  const known = new Set(registered.map((node) => node.id));
  const kept = nodes.filter((node) => known.has(node.id));
  past = { time, ids: nodes.map((node) => node.id), nodes: kept.map((node) => ({ ...node, state: "up" })), removed: nodes.length - kept.length };
  edited = true;
  lost.clear();
  for (const node of kept) if (node.state === "down") lost.add(`node:${node.id}`);
  location.hash = "#/whatif";
}

const simulated = { subject: "", question: "", answer: null, problem: "", busy: false };
const survived = { subject: "", question: "", answer: null, problem: "", busy: false };

export function whatif({ status }, draw) {
  const nodes = past ? past.nodes : status.nodes;
  const about = edited && file.edited ? { source: encode(file.text), file_name: file.name } : {};
  if (past) about.nodes = past.ids; // never empty, which would mean the live cluster
  const stale = status.stale; // without a leader, one member can still compute
  // The answers also depend on which nodes are ready.
  const state = JSON.stringify([stale, status.topology?.revision, !past && [nodes.map((node) => node.state), Object.values(status.services).map((service) => service.nodes)]]);
  const subject = JSON.stringify(about);
  ask(survived, subject, state, "WhatIfService/Survive", { ...about, stale, without_pairs: true }, draw);
  if (lost.size > 0) ask(simulated, subject + [...lost], state, "WhatIfService/Simulate", { ...about, stale, fail: [...lost] }, draw);
  const toggle = (name) => {
    if (!lost.delete(name)) lost.add(name);
    draw();
  };
  const choose = (event) => {
    edited = event.target.value === "edited";
    draw();
  };
  return h("div", { class: "columns even" },
    h("section", null,
      h("h2", null, "Simulate a loss"),
      h("p", { class: "dim" }, "Click nodes, zones, regions or members to see what happens without them. The cluster does not change."),
      past && origin(draw),
      file.edited && h("label", { class: "actions" }, "Topology ", h("select", { onchange: choose },
        h("option", { value: "" }, "current"), h("option", { value: "edited", selected: edited }, "as edited under Plan"))),
      site(nodes, lost, toggle),
      h("div", { class: "site" }, h("section", null, h("h3", null, "members"), h("div", { class: "nodes" }, [...status.members].sort((a, b) => compare(a.name, b.name)).map((member) => {
        const name = `member:${member.name || member.id}`;
        return h("button", { type: "button", "aria-pressed": String(lost.has(name)), class: lost.has(name) && "away", onclick: () => toggle(name) }, member.name || member.id);
      })))),
      lost.size > 0 && h("p", { class: "actions" }, h("button", { type: "button", onclick: () => { lost.clear(); draw(); } }, "Reset"))),
    h("section", { "aria-live": "polite" }, lost.size > 0 ? effects(simulated, past ? "all up" : "now") : dangers(survived, toggle)));
}

// origin says which moment the nodes are from.
function origin(draw) {
  const leave = () => {
    past = null;
    lost.clear();
    draw();
  };
  return [
    h("p", null, `These are the nodes of ${moment(past.time)}. Those that were down then are crossed out.`,
      past.removed > 0 && ` ${count(past.removed, "node")} of that time ${past.removed === 1 ? "was" : "were"} removed since, and left out.`),
    !file.edited && h("p", null, "They serve the current topology. To try another one, edit it under ", h("a", { href: "#/plan" }, "Plan"), " and return to this view."),
    h("p", { class: "actions" }, h("button", { type: "button", onclick: leave }, "Return to the live cluster")),
  ];
}

// ask asks again when the state of the cluster has changed, one call at a time: the members
// compute for a while. The old answer stays until then, unless it is about another subject.
async function ask(about, subject, state, method, request, draw) {
  if (about.subject !== subject) Object.assign(about, { subject, answer: null, problem: "" });
  if (about.busy || about.question === subject + state) return;
  Object.assign(about, { busy: true, question: subject + state });
  let answer = null;
  let problem = "";
  try {
    answer = await call(method, request, 120);
  } catch (error) {
    problem = error.message;
    setTimeout(() => { about.question = ""; draw(); }, retryAfter);
  }
  about.busy = false;
  if (about.subject === subject) Object.assign(about, { answer, problem });
  draw();
}

function effects({ answer, problem }, before) {
  if (problem) return h("pre", { class: "problem", role: "alert" }, problem);
  if (!answer) return h("p", { class: "dim" }, "Computing the effects.");
  const { loss, stages, safe_mode } = answer;
  const colour = (ready, floor) => (ready < floor ? "bad" : "");
  return [
    h("h2", null, "Ready nodes"),
    h("table", { class: "plain numbers" },
      h("thead", null, h("tr", null, ["", before, "until failover", "after failover", "floor"].map((title) => h("th", { scope: "col" }, title)))),
      h("tbody", null, loss.services.map((service) => h("tr", null,
        h("th", { scope: "row" }, service.service, service.part && ` in ${service.part}`),
        h("td", null, String(service.before)),
        h("td", { class: colour(service.ready, service.floor) }, String(service.ready)),
        h("td", { class: colour(service.recovered, service.floor) }, String(service.recovered)),
        h("td", { class: "dim" }, String(service.floor)))))),
    safe_mode && h("p", { class: "warn" }, safe_mode.text),
    loss.lost.length > 0 && loss.kind === "members" && h("p", { class: loss.quorum ? "" : "bad" }, loss.quorum ? "The members keep their quorum." : "The members lose their quorum. Nodes serve on, but nothing can be changed or repaired."),
    loss.unreachable.map((reason) => h("p", { class: "bad" }, reason.text)),
    loss.shortages.map((reason) => h("p", { class: "warn" }, reason.text)),
    fixes(loss),
    h("h2", null, "Step by step"),
    h("ol", { class: "stages" }, stages.map((stage) => h("li", null,
      h("h3", null, stage.title.text, h("small", { class: "dim" }, ` ${stage.elapsed}`)),
      waves(stage.waves),
      stage.waiting.map((reason) => h("p", { class: "dim" }, reason.text)),
      stage.waves.length + stage.waiting.length === 0 && h("p", { class: "dim" }, "Nothing changes.")))),
  ];
}

function fixes(loss) {
  return loss.fixes.length > 0 && [h("h2", null, "To survive it"), h("ul", { class: "sentences" }, loss.fixes.map((reason) => h("li", null, fixText(reason))))];
}
