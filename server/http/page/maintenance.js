// The progress of a maintenance.

import { h } from "./dom.js";
import { clock, count, nodeLink, who } from "./words.js";

const phases = { draining: "drains", working: "is worked on", returning: "comes back", baking: "must stay ready" };
const works = { restart: "restart of the daemons", command: "command", reboot: "reboot" };

// mostWaves is how many of the next waves are shown, and mostNamed how many nodes of one.
const mostWaves = 3;
const mostNamed = 10;

// maintenance returns an empty element if none runs or has stopped.
export function maintenance(now) {
  if (!now) return h("div");
  const { settings, nodes } = now;
  const among = (...wanted) => nodes.filter((node) => wanted.includes(node.phase));
  const [done, pending, taken] = [among("done"), among("pending"), among(...Object.keys(phases))];
  const size = Math.max(1, settings.max_nodes);
  const next = Array.from({ length: Math.min(mostWaves, Math.ceil(pending.length / size)) }, (_, i) => pending.slice(i * size, (i + 1) * size));
  const later = pending.length - next.flat().length;
  const wave = (title, some) => some.length > 0 && h("li", null, h("h3", null, title), some.slice(0, mostNamed).map(line),
    some.length > mostNamed && h("p", { class: "dim" }, `and ${count(some.length - mostNamed, "more node")}`));
  return h("div", null, h("section", { class: "rollout maintenance", "aria-live": "polite" },
    h("h2", { class: now.state === "stopped" && "bad" }, `Maintenance with ${works[settings.work] ?? settings.work}: ${now.state}`),
    h("progress", { value: done.length, max: Math.max(1, nodes.length), "aria-label": "nodes that are done" }),
    h("p", null, `${done.length} of ${count(nodes.length, "node")} done. ${who(now.actor) || "An operator"} began it at ${clock(now.create_time)} UTC`, now.reason?.text && `: ${now.reason.text}`),
    (now.state === "stopped" || !now.connected) && h("p", { class: "warn" }, advice(now)),
    h("ol", { class: "waves" }, wave("Now", taken), next.map((some, i) => wave(i === 0 ? "Next wave" : "Then", some))),
    later > 0 && h("p", { class: "dim" }, `${count(later, "node")} after these.`)));
}

// advice says who must act. A command that may still run is left to its owner.
function advice({ settings, nodes, actor }) {
  const open = settings.work !== "restart" && nodes.some((node) => node.phase === "working" && !node.failure);
  if (open) return `The command of ${who(actor) || "an operator"} may still run. No further node begins before its result.`;
  return ["No further node begins until ", h("code", null, "roster maintenance resume"), "."];
}

function line(node) {
  const why = node.failure ?? node.waiting;
  return h("p", null, nodeLink(node.node), !node.failure && phases[node.phase] && ` ${phases[node.phase]}`, why && h("span", { class: node.failure ? "bad" : "dim" }, `: ${why.text}`));
}
