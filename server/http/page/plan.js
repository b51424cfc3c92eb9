// Edits a topology, shows what it would change, applies it, and follows the rollout.

import { call, encode, requestID, retryAfter } from "./api.js";
import { h } from "./dom.js";
import { rollout } from "./rollout.js";
import { planned } from "./waves.js";

// file is the topology in the editor. revision was in force when its text was read. An
// edited text stays when a newer revision comes into force.
export const file = { name: "topology.yaml", text: "", revision: 0, edited: false };

let loading = false;

let answer = null; // to the last PlanTopology
let allowed = new Set();
let busy = "";
let problem = "";

export function plan({ status, may }, draw) {
  const newest = status.topology?.revision ?? 0;
  if (newest > file.revision && !file.edited && !loading) load(newest, draw);
  if (answer?.plan.revision < newest) answer = null; // it is about an older topology
  const edit = (event) => {
    file.text = event.target.value;
    file.edited = true;
    answer = null;
    draw();
  };
  const take = async (list) => {
    if (list.length === 0) return;
    Object.assign(file, { name: list[0].name, revision: newest, edited: true });
    setText(await list[0].text());
    ask(draw);
  };
  return [
    rollout(status, may, draw, true),
    h("section", { class: "columns even" },
      h("div", null,
        h("h2", null, h("label", { for: "source" }, "Topology")),
        // This element is always there, so that the editor is not replaced while somebody types.
        h("div", { role: "alert" }, file.edited && newest > file.revision && [
          h("p", { class: "warn" }, `Revision ${newest} came into force after you opened this text. If you apply the text, you undo the changes of that revision.`),
          h("p", { class: "actions" }, h("button", { type: "button", onclick: () => load(newest, draw) }, `Discard the text and open revision ${newest}`))]),
        h("textarea", {
          id: "source", spellcheck: "false", rows: 24, oninput: edit,
          ondragover: (event) => event.preventDefault(),
          ondrop: (event) => { event.preventDefault(); take(event.dataTransfer.files); },
        }, file.text),
        h("p", { class: "actions" },
          h("button", { type: "button", class: "main", disabled: busy !== "" || !file.text, onclick: () => ask(draw) }, busy || "Show the plan"),
          h("label", { class: "button" }, "Open a file", h("input", { type: "file", accept: ".yaml,.yml", class: "unseen", onchange: (event) => take(event.target.files) })),
          h("span", { class: "dim" }, "or drop one here"))),
      h("div", { "aria-live": "polite" },
        problem && h("pre", { class: "problem", role: "alert" }, problem),
        answer ? [planned(answer, status.services), may.has("TopologyService/ApplyTopology")
          ? consent(status, draw) : h("p", { class: "dim" }, "Your certificate does not allow you to apply a topology.")]
          : !problem && h("p", { class: "dim" }, "Change the file, then look at the plan. Nothing changes until you apply it."))),
  ];
}

// load puts a revision into the editor. A revision never changes, so any member may answer,
// also without a leader.
async function load(number, draw) {
  loading = true;
  const before = file.text;
  try {
    const { revision } = await call("TopologyService/GetTopology", { revision: number, stale: true });
    if (file.text === before) { // otherwise, somebody types
      Object.assign(file, { revision: number, edited: false });
      setText(revision.source);
      answer = null;
    }
    problem = "";
  } catch (error) {
    problem = error.message;
    draw();
    await new Promise((done) => { setTimeout(done, retryAfter); });
  }
  loading = false;
  draw();
}

function setText(text) {
  file.text = text;
  const editor = document.getElementById("source");
  if (editor) editor.value = text; // another view may be open
}

async function ask(draw) {
  busy = "Planning";
  problem = "";
  answer = null;
  draw();
  try {
    answer = await call("TopologyService/PlanTopology", { source: encode(file.text), file_name: file.name });
    allowed = new Set();
  } catch (error) {
    problem = error.message;
  }
  busy = "";
  draw();
}

const needs = (plan) => ({
  allow_stop: "Allow the stops in this plan.",
  allow_end: `End ${plan.ends.join(", ")}.`,
  allow_shortage: "Apply it although the available nodes cannot fill it.",
  allow_below_floor: "Let services fall below their floor during the change.",
});

// consent asks for each consequence that the cluster accepts only from an operator.
function consent(status, draw) {
  const { plan, changes } = answer;
  if (changes.length === 0 && plan.waves.length === 0) return null;
  if (plan.unkept.length > 0) return h("p", { class: "bad" }, "This topology cannot be applied: it would not keep what it promises.");
  const toggle = (need) => () => {
    if (!allowed.delete(need)) allowed.add(need);
    draw();
  };
  return h("div", { class: "consent" },
    plan.needs.map((need) => h("label", null, h("input", { type: "checkbox", checked: allowed.has(need), onchange: toggle(need) }), needs(plan)[need] ?? need)),
    h("button", { type: "button", class: "main", disabled: busy !== "" || plan.needs.some((need) => !allowed.has(need)), onclick: () => apply(status, draw) }, "Apply this topology"));
}

async function apply(status, draw) {
  busy = "Applying";
  draw();
  try {
    const { plan } = answer;
    await call("TopologyService/ApplyTopology", {
      request_id: requestID(status.time), source: encode(file.text), file_name: file.name, expected_revision: plan.revision, basis: plan.basis,
      ...Object.fromEntries([...allowed].map((need) => [need, need === "allow_end" ? plan.ends : true])),
    });
    answer = null;
    problem = "";
    file.edited = false; // the editor follows the topology in force again
  } catch (error) {
    problem = error.message;
  }
  busy = "";
  draw();
}
