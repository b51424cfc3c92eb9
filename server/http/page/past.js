// The slider over the time that is kept, and who served what at its position.

import { call, retryAfter } from "./api.js";
import { h } from "./dom.js";
import { matrix } from "./matrix.js";
import { moment } from "./words.js";
import { tryMoment } from "./whatif.js";

let time = ""; // the position. Empty: now
let answer = null; // to the last GetPastStatus
let question = "";
let busy = false;
let problem = "";

// past returns the slider over the last hours, or over all that is kept.
export function past({ status, events }, hours, draw) {
  ask(status, events, hours, draw);
  if (!answer) return problem && h("p", { class: "problem", role: "alert" }, problem);
  const now = Date.parse(status.time);
  const from = Math.max(Date.parse(answer.oldest_time), hours ? now - hours * 3600_000 : 0);
  const go = (to) => {
    time = to ?? "";
    draw();
  };
  const slide = (event) => go(Number(event.target.value) < Number(event.target.max) ? new Date(Number(event.target.value)).toISOString() : "");
  const press = (event) => {
    const back = ["ArrowLeft", "ArrowDown"].includes(event.key);
    if (!back && !["ArrowRight", "ArrowUp"].includes(event.key)) return;
    event.preventDefault();
    if (busy) return; // the changes beside this position are not known yet
    if (!back) go(answer.next_change_time);
    else if (answer.previous_change_time) go(answer.previous_change_time);
  };
  const at = time ? moment(answer.status.time) : "now";
  return h("section", { class: "past", "aria-busy": String(busy) },
    h("h2", null, h("label", { for: "moment" }, "Who served what: "), at),
    marks(from, now),
    h("input", {
      id: "moment", type: "range", min: from, max: now, value: time ? Date.parse(time) : now, "aria-valuetext": at, oninput: slide, onkeydown: press,
    }),
    h("p", { class: "dim scale" }, h("span", null, moment(from)), h("span", null, "now")),
    problem && h("p", { class: "problem", role: "alert" }, problem),
    time ? shown(status, go, draw) : h("p", { class: "dim" }, "Move the slider to see an earlier moment. The arrow keys go from change to change."));
}

// marks draws a line for each change.
function marks(from, to) {
  const lines = answer.change_times.map((change) => `M${(1000 * (Date.parse(change) - from) / (to - from)).toFixed(1)} 0v1`);
  return h("svg", { viewBox: "0 0 1000 1", preserveAspectRatio: "none", "aria-hidden": "true" }, h("path", { d: lines.join("") }));
}

// shown returns the matrix of the position.
function shown(live, go, draw) {
  const { status: then, changes } = answer;
  const { topology } = then;
  return [
    h("p", { class: "actions" },
      h("button", { type: "button", onclick: () => go("") }, "Return to now"),
      then.nodes.length > 0 && h("button", { type: "button", onclick: () => tryMoment(then, live) }, "Try this moment with another topology"),
      h("span", { class: "dim" }, topology ? `topology ${topology.name} · revision ${topology.revision}` : "no topology yet")),
    h("ul", { class: "sentences" }, changes.map((event) => h("li", null, event.message?.text ?? event.kind, event.reason && h("span", { class: "dim" }, `: ${event.reason.text}`)))),
    matrix(then, draw, true),
  ];
}

// ask reads the status of the position, one call at a time. While it is now, it also reads
// new changes.
async function ask(status, events, hours, draw) {
  const current = JSON.stringify([time, hours, time ? "" : events[0]?.index]);
  if (busy || current === question) return;
  busy = true;
  question = current;
  const request = { stale: true, time: time || null };
  if (hours) request.start_time = new Date(Date.parse(status.time) - hours * 3600_000).toISOString();
  try {
    answer = await call("ClusterService/GetPastStatus", request);
    problem = "";
  } catch (error) {
    problem = error.message;
    setTimeout(() => { question = ""; draw(); }, retryAfter);
  }
  busy = false;
  draw();
}
