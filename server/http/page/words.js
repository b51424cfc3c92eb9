// Words and numbers that several views write.

import { h } from "./dom.js";

// clock returns the time of day of a timestamp. Every time on the page is UTC.
export function clock(time) {
  return time ? new Date(time).toISOString().slice(11, 19) : "";
}

// day returns the date of a timestamp.
export function day(time) {
  return time ? new Date(time).toISOString().slice(0, 10) : "";
}

// moment returns the date and the time of day of a timestamp.
export function moment(time) {
  return `${day(time)} ${clock(time)} UTC`;
}

// count returns a number with its noun: `1 node`, `2 nodes`, `3 losses`.
export function count(n, noun) {
  const plural = noun.endsWith("s") ? "es" : "s";
  return `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : plural}`;
}

// who returns the name of a caller without the cluster: `ann` for
// `roster://example/user/ann`.
export function who(actor) {
  return actor.replace(/^roster:\/\/[^/]*\/[^/]*\//, "");
}

// compare sorts node-2 before node-10.
export const compare = new Intl.Collator("en", { numeric: true }).compare;

// figure returns a measured value with three significant digits, or as a whole number.
export function figure(value) {
  return value.toLocaleString("en", value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 });
}

const units = { connections: "connections a second", queue: "queued messages", cpu: "% cpu" };

// unit returns what the values of a metric count.
export function unit(metric) {
  return Object.hasOwn(units, metric) ? units[metric] : metric;
}

// nodeLink returns the name of a node as a link to its view. Ids need no escaping in an address.
export function nodeLink(id) {
  return h("a", { class: "node", href: `#/node/${id}` }, id);
}

// lossName returns the name of what is lost: `zone a1`, but only `node-1`.
export function lossName(kind, name) {
  return kind === "node" || kind === "nodes" ? name : `${kind} ${name}`;
}
