// Lists the losses that the topology does not survive, and then each fix once.

import { h } from "./dom.js";
import { count, lossName } from "./words.js";

// mostNamed is the largest number of losses that are named beside one fix.
const mostNamed = 8;

// dangers shows the answer to Survive. toggle takes something away in the simulation, or gives it back.
export function dangers({ answer, problem }, toggle) {
  if (problem) return h("pre", { class: "problem", role: "alert" }, problem);
  if (!answer) return h("p", { class: "dim" }, "Computing the loss of each node, zone, region and member.");
  const losses = [...new Map([...answer.fatal, ...answer.fatal_at_once].map((loss) => [loss.kind + loss.lost, loss])).values()];
  const leftOut = answer.left_out.map((reason) => h("p", { class: "dim" }, reason.text));
  if (losses.length === 0) return [h("h2", null, "The cluster survives every single loss"), h("p", null, "If any one node, zone or region is lost, each service still has a ready node, and returns to its floor."), leftOut];
  const simulate = (loss) => loss.lost.forEach((name) => toggle(name.includes(":") ? name : `${loss.kind.replace(/s$/, "")}:${name}`));
  return [
    h("h2", null, `${count(losses.length, "loss")} would break a service`),
    h("ul", { class: "dangers" }, [...Map.groupBy(losses, broken)].map(([effect, alike]) => h("li", null,
      alike.map((loss) => h("button", { type: "button", onclick: () => simulate(loss) }, nameOf(loss))),
      h("span", null, effect)))),
    fixes(losses),
    leftOut,
  ];
}

const nameOf = (loss) => lossName(loss.kind, loss.lost.join(", "));

function broken(loss) {
  const stores = loss.unreachable.filter((reason) => reason.code === "STORE_LOST");
  if (stores.length > 0) return stores.map((reason) => reason.text).join("; ");
  const names = (services) => [...new Set(services.map((service) => service.service))].join(", ");
  const none = loss.services.filter((service) => service.ready === 0 && service.before > 0);
  const low = loss.services.filter((service) => service.recovered < service.floor);
  return [none.length > 0 && `no ${names(none)} at first`, low.length > 0 && `${names(low)} below the floor after failover`].filter(Boolean).join("; ");
}

// fixes lists each fix once, with the losses that it helps against.
function fixes(losses) {
  const uses = losses.flatMap((loss) => loss.fixes.map((reason) => ({ reason, loss })));
  if (uses.length === 0) return null;
  return [
    h("h2", null, "To survive them"),
    h("ul", { class: "dangers", id: "fixes" }, [...Map.groupBy(uses, ({ reason }) => fixKey(reason)).values()].map((same) => {
      const names = [...new Set(same.map(({ loss }) => nameOf(loss)))];
      const more = names.length > mostNamed ? ` and ${names.length - mostNamed} more` : "";
      return h("li", null,
        fixText(plainest(same.map(({ reason }) => reason))),
        h("small", { class: "dim" }, `for the loss of ${names.slice(0, mostNamed).join(", ")}${more}`));
    })),
  ];
}

const isRepair = (reason) => reason.code === "FIX_REPAIR_SERVICE";

// fixKey is equal for fixes that are the same work. A sick node has a repair for each of its services.
function fixKey(reason) {
  return isRepair(reason) ? `repair ${reason.args.nodes}: ${reason.args.signal}` : reason.text;
}

// plainest returns one of some fixes that have the same key. Of repairs, that is one for a service that the nodes run.
function plainest(reasons) {
  return reasons.find((reason) => isRepair(reason) && !reason.args.stand_in) ?? reasons[0];
}

// fixText shows a fix as a sentence. The line that it adds to the topology is folded away.
export function fixText(reason) {
  const yaml = [reason, ...reason.details ?? []].map((part) => part.args?.yaml).find(Boolean);
  if (!yaml) return h("p", null, reason.text);
  return h("details", { "data-key": reason.text },
    h("summary", null, reason.text.replace(`: ${yaml}`, "")),
    h("pre", null, `- ${yaml}`));
}
