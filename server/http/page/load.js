// A day of load for each pool, with its size and the events that changed it.

import { call } from "./api.js";
import { h } from "./dom.js";
import { log } from "./history.js";
import { polled } from "./poll.js";
import { sentences } from "./sentences.js";
import { clock, count, figure, unit } from "./words.js";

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
      h("div", { class: "charts" }, value.pools.map((pool) => chart(value, pool, status, draw))),
      h("section", { class: "dim" },
        h("p", null, value.pools.length === 0 ? "No topology is in force." : `The leader's history begins at ${clock(value.history_start_time)} UTC, and has at most one day.`),
        value.nodes_without_figures.length > 0 && h("p", { class: "warn" }, `No figures from ${value.nodes_without_figures.slice(0, 20).join(", ")}.`)),
    ],
  ];
}

// scaledPools returns the charts of the pools with `scale`, without their events.
export function scaledPools(status, draw) {
  const { value } = polled("load", "", () => read(status), draw);
  return value && h("div", { class: "charts" }, value.pools.filter((pool) => pool.scale).map((pool) => chart(value, pool)));
}

// withSessions returns the status with the sessions that scaledPools draws, which are newer than its own.
export function withSessions(status, draw) {
  if (status.scaled_pools.length === 0) return status;
  const services = { ...status.services };
  for (const { service, series } of polled("load", "", () => read(status), draw).value?.services ?? []) {
    const value = series.find((one) => one.metric === "sessions")?.value ?? null;
    if (value !== null && services[service]) services[service] = { ...services[service], sessions: Math.round(value) };
  }
  return { ...status, services };
}

// chart draws one pool. With status, it also has a choice of metrics, the limit and the events.
function chart(all, pool, status, draw) {
  const metric = (status && chosen.get(pool.pool)) ?? pool.scale?.metric ?? pool.series[0]?.metric ?? "sessions";
  const series = pool.series.find((one) => one.metric === metric);
  const target = metric === pool.scale?.metric ? pool.total_target : 0;
  const end = Date.parse(all.time);
  const start = Math.min(end - shortestAxis, Date.parse(all.history_start_time));
  const x = (time) => Math.max(0, Math.min(1000, ((time - start) / (end - start)) * 1000)).toFixed(1);
  const values = runs(series?.history ?? [], end, series?.value);
  const sizes = runs(pool.size_history, end, pool.size);
  // The history has no capacities, so past targets assume nodes like those of now.
  const targets = target > 0 ? sizes.map((run) => run.map(([from, to, size]) => [from, to, (size * target) / pool.ready_nodes])) : [];
  const [peak, most] = [highest(values), highest(sizes)];
  const top = 1.05 * Math.max(peak, highest(targets)) || 1;
  const changes = all.events.filter((event) => event.pool === pool.pool || event.pool === "");
  const marks = changes.filter((event) => Date.parse(event.time) >= start).map((event) =>
    h("path", { class: "change", d: `M${x(Date.parse(event.time))} 0V100` }, h("title", null, `${clock(event.time)} UTC: ${event.message?.text}`)));
  const picture = (kind, label, ...paths) => h("svg", { class: kind, viewBox: "0 0 1000 100", preserveAspectRatio: "none", role: "img", "aria-label": label }, paths);
  const now = series?.value ?? null;
  return h("section", { class: "chart", "data-key": pool.pool },
    h("h2", null, `Pool ${pool.pool} `, h("small", { class: "dim" }, pool.services.join(", "))),
    h("p", null,
      h("span", { class: target > 0 && now > 1.1 * target ? "warn" : "" }, now === null ? `no figures for ${metric}` : `${figure(now)} ${unit(metric)}`),
      ` on ${count(pool.ready_nodes, "node")}`, target > 0 && h("span", { class: "dim" }, `, target ${figure(target)} (dashed)`)),
    picture("values", `${unit(metric)} over time`, marks, h("path", { class: "target", d: steps(targets, x, top) }), h("path", { class: "value", d: steps(values, x, top) })),
    picture("size", "nodes over time", h("path", { class: "nodes", d: steps(sizes, x, 1.1 * most || 1, true) })),
    h("p", { class: "axis" }, h("span", null, clock(start)), h("span", null, `up to ${figure(peak)}, and ${count(most, "node")} (green)`), h("span", null, `${clock(end)} UTC`)),
    status && [
      h("p", { class: "actions" }, pool.series.map((one) => h("button", {
        type: "button", class: one.metric === metric && "main", "aria-pressed": String(one.metric === metric), onclick: () => { chosen.set(pool.pool, one.metric); draw(); },
      }, one.metric))),
      h("div", { class: "warn" }, sentences(status.scaled_pools.filter((size) => size.pool === pool.pool && size.limit).map((size) => size.limit), 1)),
      log(changes.slice(0, mostEvents)),
    ]);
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

function highest(all) {
  return all.flat().reduce((most, [, , value]) => Math.max(most, value), 0);
}

// steps returns the path of runs, as a line or as the area below it.
function steps(all, x, top, filled) {
  return all.filter((run) => run.length > 0).map((run) => {
    const y = (value) => (99 - (99 * value) / top).toFixed(1);
    const line = run.map(([, to, value]) => `V${y(value)}H${x(to)}`).join("");
    return filled ? `M${x(run[0][0])} 100${line}V100Z` : `M${x(run[0][0])} ${y(run[0][2])}${line}`;
  }).join("");
}
