// The grades and signals of services, and the spares.

import { h } from "./dom.js";
import { moment, nodeLink } from "./words.js";

const colours = { good: "good", unknown: "warn", impaired: "bad", gone: "bad" };

// mostSpares is the largest number of names in one line.
const mostSpares = 8;

// health shows the grade of one service, and its signals.
export function health(service) {
  const holds = (signal) => signal.value === "true";
  const untried = service.idle && service.grade === "good" && !service.known_to_work;
  return [
    h("div", null,
      h("span", { class: untried ? "dim" : colours[service.grade] }, `grade ${service.grade}`, untried && ", not known to work"),
      h("span", { class: "dim" }, service.signals.filter(holds).map((signal) => ` · ${signal.name}`))),
    service.signals.filter((signal) => !holds(signal)).map((signal) => h("div", null, h("span", { class: "warn" }, sentence(signal)))),
  ];
}

function sentence({ name, value, change_time, detail }) {
  return `"${name}" is ${value}${change_time ? ` since ${moment(change_time)}` : ""}${detail ? `: ${detail}` : ""}`;
}

// spares says which spares are known to work. Those that one signal impairs share the message of the first one.
export function spares(all) {
  if (!all?.length) return null;
  const groups = Map.groupBy(all, (spare) => impairedBy(spare)?.name ?? known(spare));
  return h("section", { id: "spares" }, h("h2", null, "Spares"), [...groups.values()].map((group) => {
    const signal = impairedBy(group[0]);
    return h("p", null,
      h("span", { class: signal ? "bad" : "dim" }, signal ? "Impaired" : known(group[0]), ":"),
      group.slice(0, mostSpares).map((spare) => [" ", nodeLink(spare.node)]),
      group.length > mostSpares && ` and ${group.length - mostSpares} more`,
      signal && `; ${sentence(signal)}`);
  }));
}

const impairedBy = (spare) => spare.services.find((service) => service.grade === "impaired")?.signals[0];

function known({ services }) {
  const works = (service) => service.known_to_work;
  if (services.every(works)) return "Known to work";
  return services.some(works) ? "Known to work for some services" : "Not known to work";
}
