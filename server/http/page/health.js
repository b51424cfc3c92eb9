// The states and tests of services, and the spares. The words are those of proto/reasons/service_state.go.

import { h } from "./dom.js";
import { moment, nodeLink } from "./words.js";

// mostSpares is the largest number of names in one line.
const mostSpares = 8;

// tests has, for each signal, its name for people, and what has happened if it is false or unknown.
const tests = {
  "heard": ["agent", "its agent does not report", "it is unknown whether its agent runs"],
  "listens": ["port", "it accepts no connections", "it is unknown whether it listens"],
  "answers": ["probe", "its probe fails", "its probe has no result"],
  "works": ["check", "its check fails", "its check has no result"],
  "steady": ["history", "it fails again and again", "it is unknown whether it fails again and again"],
  "idle-check": ["check", "its check fails while its daemon is stopped", "its check has no result while its daemon is stopped"],
  "space": ["disk space", "its store has no space for new mail", "the free space of its store is unknown"],
  "certificate": ["certificate", "clients refuse its certificate", "its certificate is unknown"],
  "sender": ["sender address", "receivers may refuse its mail", "it is unknown whether receivers accept its mail"],
  "guard": ["guard", "its Dovecot can open the users of other nodes", "it is unknown which users its Dovecot opens"],
};

const testOf = (name) => tests[name] ?? [name, `its test ${name} fails`, `its test ${name} has no result`];

// serviceWord returns the state of a service on a node. service is its entry in a status, which has only the
// signal that gives the grade. A service without a fault has no entry.
export function serviceWord(service) {
  const signal = service?.signals[0]?.name;
  if (!service || service.grade === "good") return "ready";
  if (service.grade === "unknown") return "health unknown";
  if (service.grade === "unsteady") return "unsteady";
  if (signal === "heard") return "down";
  if (service.grade === "gone") return "does not listen";
  if (["answers", "works", "idle-check"].includes(signal)) return "sick";
  return `ready, with a warning about its ${testOf(signal)[0]}`;
}

// health shows the result of each test of one service.
export function health(service) {
  const passes = (signal) => signal.value === "true";
  const isTest = (signal) => signal.name !== "heard" && signal.name !== "listens";
  const results = new Set(service.signals.filter(passes).filter(isTest).map((signal) => `${testOf(signal.name)[0]} passes`));
  if (service.idle && service.grade === "good" && !service.known_to_work) results.add("not known to work");
  return [
    results.size > 0 && h("div", null, h("span", { class: "dim" }, [...results].join(" · "))),
    service.signals.filter((signal) => !passes(signal)).map((signal) => h("div", null, h("span", { class: "warn" }, sentence(signal)))),
  ];
}

function sentence({ name, value, change_time, detail }) {
  const [, ifFalse, ifUnknown] = testOf(name);
  return `${value === "false" ? ifFalse : ifUnknown}${change_time ? ` since ${moment(change_time)}` : ""}${detail ? `: ${detail}` : ""}`;
}

// spares says which spares are known to work. Those that one signal impairs share the message of the first one.
export function spares(all) {
  if (!all?.length) return null;
  const groups = Map.groupBy(all, (spare) => impairedBy(spare)?.name ?? known(spare));
  return h("section", { id: "spares" }, h("h2", null, "Spares"), [...groups.values()].map((group) => {
    const signal = impairedBy(group[0]);
    const fault = serviceWord(impaired(group[0])) === "sick" ? "Sick" : "With a warning";
    return h("p", null,
      h("span", { class: signal ? "bad" : "dim" }, signal ? fault : known(group[0]), ":"),
      group.slice(0, mostSpares).map((spare) => [" ", nodeLink(spare.node)]),
      group.length > mostSpares && ` and ${group.length - mostSpares} more`,
      signal && `; ${sentence(signal)}`);
  }));
}

const impaired = (spare) => spare.services.find((service) => service.grade === "impaired");
const impairedBy = (spare) => impaired(spare)?.signals[0];

function known({ services }) {
  const works = (service) => service.known_to_work;
  if (services.every(works)) return "Known to work";
  return services.some(works) ? "Known to work for some services" : "Not known to work";
}
