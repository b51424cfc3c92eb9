// The rollout of the operator's last order, with what an operator can do to it.

import { call, requestID } from "./api.js";
import { h } from "./dom.js";
import { polled } from "./poll.js";
import { sentences } from "./sentences.js";
import { waves } from "./waves.js";
import { count, who } from "./words.js";

// mostWaves is how many of the next waves are shown.
const mostWaves = 4;

let busy = false;
let problem = "";

// rollout returns an empty element if no rollout is in progress. explained adds what the
// rollout waits for, which the status says too.
export function rollout(status, may, draw, explained) {
  const now = status.rollout;
  if (!now || !["running", "canary", "paused", "aborting"].includes(now.state)) return h("div");
  const order = (verb, question) => async () => {
    if (question && !confirm(question)) return;
    busy = true;
    problem = "";
    draw();
    try {
      await call(`RolloutService/${verb}Rollout`, { request_id: requestID(status.time) });
    } catch (error) {
      problem = error.message;
    }
    busy = false;
    draw();
  };
  const button = (text, verb, question) => may.has(`RolloutService/${verb}Rollout`) && h("button", { type: "button", disabled: busy, onclick: order(verb, question) }, text);
  const before = now.from_revision;
  return h("div", null, h("section", { class: "rollout", "aria-live": "polite" },
    h("h2", null, `Rollout of revision ${now.revision}: ${now.state}`),
    progress(now, draw),
    explained && now.pause && h("p", { class: "warn" }, `Paused${now.pause.actor ? ` by ${who(now.pause.actor)}` : ""}. ${now.pause.reason?.text ?? ""}`),
    explained && sentences(now.waiting, 3),
    h("p", { class: "actions" },
      now.state === "paused" ? button("Resume", "Resume") : now.state !== "aborting" && button("Pause", "Pause"),
      now.state !== "aborting" && before > 0 && before !== now.revision
        && button(`Abort and return to revision ${before}`, "Abort", `Abort the rollout of revision ${now.revision}? The cluster returns to revision ${before}.`)),
    problem && h("p", { class: "problem", role: "alert" }, problem)));
}

// made counts the starts and stops of an order, up to the event with the index seen.
let made = { order: 0, seen: 0, moves: 0 };

async function countMoves(order) {
  if (made.order !== order) made = { order, seen: order, moves: 0 };
  const request = { stale: true, after_index: made.seen, kind: "assignment.", page_token: "" };
  let { seen, moves } = made;
  do {
    const page = await call("EventService/ListEvents", request);
    moves += page.events.filter((event) => /^assignment\.(start|stand_in|stop|returned)$/.test(event.kind)).length;
    seen = Math.max(seen, page.events[0]?.index ?? 0);
    request.page_token = page.next_page_token;
  } while (request.page_token);
  if (made.order === order) made = { order, seen, moves };
  return moves;
}

// progress shows how many moves are made, and the waves that are left.
function progress(now, draw) {
  const done = polled("moves", now.order, () => countMoves(now.order), draw).value ?? 0;
  const left = polled("waves", now.order, () => call("TopologyService/PlanTopology", { stale: true }), draw).value?.plan.waves ?? [];
  return [
    h("progress", { value: done, max: Math.max(1, done + now.starts + now.stops), "aria-label": "moves that are made" }),
    h("p", null, `${count(now.starts, "start")} and ${count(now.stops, "stop")} are left`, left.length > 0 && `, in ${count(left.length, "more wave")}`, "."),
    waves(left.slice(0, mostWaves)),
  ];
}
