// A day of load for each pool, with its size and the events that changed it.

import { call } from "./api.js";
import { chart } from "./chart.js";
import { h } from "./dom.js";
import { log } from "./history.js";
import { polled } from "./poll.js";
import { sentences } from "./sentences.js";
import { aboveShare, unevenSessions } from "./sessions.js";
import { count, figure, moment, unit } from "./words.js";

const dayLength = 24 * 3600_000;

// The time axis is at least this long, in milliseconds.
const shortestAxis = 60_000;

// mostEvents is how many changes are listed below a chart.
const mostEvents = 5;

// chosen has the metric that the user chose for a pool.
const chosen = new Map();

async function read(status) {
  const since = new Date(Date.parse(status.time) - dayLength).toISOString();
  const events = (kind) => call("EventService/ListEvents", { stale: true, kind, start_time: since, page_size: 500 });
  const [{ load: now }, resized, applied] = await Promise.all([call("LoadService/ListLoad", { history_duration: `${dayLength / 1000}s` }), events("pool."), events("topology.")]);
  return { ...now, events: [...resized.events, ...applied.events].sort((a, b) => b.index - a.index) };
}

export function load({ status }, draw) {
  const { value, problem } = polled("load", "", () => read(status), draw);
  return [
    h("div", null, problem && h("p", { class: "problem", role: "alert" }, problem)),
    value && [
      h("div", { class: "charts" }, value.uneven.map((one) => unevenSessions(one, true)), value.pools.map((pool) => poolLoad(value, pool, draw, status))),
      h("section", { class: "dim" },
        h("p", null, value.pools.length === 0 ? "The cluster has no topology." : `The leader's history begins at ${moment(value.history_start_time)}, and has at most one day.`),
        value.nodes_without_figures.length > 0 && h("p", { class: "warn" }, `No figures from ${value.nodes_without_figures.slice(0, 20).join(", ")}.`)),
    ],
  ];
}

// overviewLoad returns the load if the overview has something to show of it, or null.
function overviewLoad(status, draw) {
  const isNeeded = status.scaled_pools.length > 0 || status.problems?.some(({ cause }) => cause.code === "SESSIONS_UNEVEN");
  return isNeeded ? polled("load", "", () => read(status), draw).value : null;
}

// overviewCharts returns the uneven sessions, and the charts of the pools with `scale` without the list of events.
export function overviewCharts(status, draw) {
  const value = overviewLoad(status, draw);
  return value && h("div", { class: "charts" },
    value.uneven.map((one) => unevenSessions(one, false)), value.pools.filter((pool) => pool.scale).map((pool) => poolLoad(value, pool, draw)));
}

// withSessions returns the status with the sessions that overviewCharts draws, which are newer than its own.
export function withSessions(status, draw) {
  const all = overviewLoad(status, draw);
  if (!all) return status;
  const services = { ...status.services };
  for (const { service, series } of all.services) {
    const value = series.find((one) => one.metric === "sessions")?.value ?? null;
    if (value !== null && services[service]) services[service] = { ...services[service], sessions: Math.round(value) };
  }
  return { ...status, services, nodes: status.nodes.map((node) => ({ ...node, above_share: aboveShare(all, node.id) })) };
}

// poolLoad draws one pool. With status, it also has a choice of metrics, the limit and a list of events.
function poolLoad(all, pool, draw, status) {
  const metric = (status && chosen.get(pool.pool)) ?? pool.scale?.metric ?? pool.series[0]?.metric ?? "sessions";
  const series = pool.series.find((one) => one.metric === metric);
  const scaled = metric === pool.scale?.metric && pool.total_target > 0;
  const end = Date.parse(all.time);
  const start = Math.min(end - shortestAxis, Math.max(end - dayLength, Date.parse(all.history_start_time)));
  const sizes = runs(pool.size_history, end, pool.size);
  const lines = [{ kind: "value", name: unit(metric), runs: runs(series?.history ?? [], end, series?.value) }];
  // The history has no capacities, so this line assumes nodes like those of now.
  if (scaled) lines.push({ kind: "target", name: "size × target", runs: sizes.map((run) => run.map(([from, to, size]) => [from, to, (size * pool.total_target) / pool.ready_nodes])) });
  const plots = [
    { kind: "values", whole: ["sessions", "queue"].includes(metric), lines },
    { kind: "size", whole: true, lines: [{ kind: "nodes", name: "pool size", runs: sizes }] },
  ];
  const changes = all.events.filter((event) => event.pool === pool.pool || event.pool === "");
  const events = changes.map((event) => ({ time: Date.parse(event.time), text: event.message?.text ?? event.kind })).filter(({ time }) => time >= start);
  return h("section", { class: "chart", "data-key": pool.pool },
    h("h2", null, `Pool ${pool.pool} `, h("small", { class: "dim" }, pool.services.join(", "))),
    h("p", null, caption(pool, metric, series?.value ?? null, scaled)),
    chart({ key: pool.pool, start, end, plots, events }, draw),
    status && [
      h("p", { class: "actions" }, pool.series.map((one) => h("button", {
        type: "button", class: one.metric === metric && "main", "aria-pressed": String(one.metric === metric), onclick: () => { chosen.set(pool.pool, one.metric); draw(); },
      }, one.metric))),
      h("div", { class: "warn" }, sentences(status.scaled_pools.filter((size) => size.pool === pool.pool && size.limit).map((size) => size.limit).concat(pool.overloaded ?? []), 1)),
      log(changes.slice(0, mostEvents)),
    ]);
}

// caption says what the load is now. The target is that of one node of capacity 100. Without `scale`,
// the size counts stand-ins, so it is not what the pool wants.
function caption(pool, metric, now, scaled) {
  if (now === null) return `no figures for ${metric}`;
  const nodes = pool.scale && pool.ready_nodes < pool.size ? `${pool.ready_nodes} of ${count(pool.size, "node")}` : count(pool.ready_nodes, "node");
  const total = `${figure(now)} ${unit(metric)} on ${nodes}`;
  if (!scaled) return total;
  const share = now / pool.total_target;
  return [`${total}: ${figure(share * pool.scale.target)} per node, target ${figure(pool.scale.target)}`, share > 1.1 && h("b", { class: "bad" }, " (overloaded)"), fullest(pool, share)];
}

// fullest names a node that is above its target, and well above the mean of its pool.
function fullest({ fullest: one }, mean) {
  const used = one ? one.load / one.target : 0;
  return used > Math.max(1, 1.05 * mean) && ["; ", h("b", { class: used > 1.1 ? "bad" : "warn" }, `${one.node} has ${figure(one.load)} (${Math.round(100 * used)}\u00a0%)`)];
}

// runs returns a list of [from, to, value] for each time without a gap. The present value ends the last one.
function runs(spans, end, present) {
  const all = spans.map((span) => {
    const [start, step] = [Date.parse(span.start_time), milliseconds(span.step_duration)];
    return span.values.map((value, i) => [start + i * step, Math.min(end, start + (i + 1) * step), value]);
  });
  if (present === null || present === undefined) return all;
  const last = all.at(-1)?.at(-1);
  if (last && end - last[1] <= Math.max(shortestAxis, last[1] - last[0])) all.at(-1).push([last[1], end, present]);
  else all.push([[end, end, present]]);
  return all;
}

// milliseconds reads a duration such as 1m30s.
function milliseconds(duration) {
  const lengths = { h: 3600_000, m: 60_000, s: 1000, ms: 1 };
  return [...duration.matchAll(/([\d.]+)(ms|[hms])/g)].reduce((sum, [, number, name]) => sum + number * lengths[name], 0);
}
