// Draws values over time, with axes, a legend, events, and the values under the pointer.
// Positions are percentages, so a chart fits any width without a script.

import { h } from "./dom.js";
import { clock, figure } from "./words.js";

// tickLengths are the possible distances on the time axis, in milliseconds.
const tickLengths = [20, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10800, 21600].map((seconds) => seconds * 1000);
const mostTicks = 4;

// The pointer shows the events that are at most this far away, in percent of the width.
const reach = 2;
const mostEvents = 3;

const short = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 }).format;

// pointer has the key of the chart under the pointer, and the position on its time axis.
let pointer = null;

// chart draws plots that share the time from start to end. A plot is { kind, whole, lines }, and whole
// says that its axis has no fractions. A line is { kind, name, runs }. A run is a list of
// [from, to, value] without a gap. An event is { time, text }.
export function chart({ key, start, end, plots, events }, draw) {
  const x = (time) => clamp((100 * (time - start)) / (end - start));
  const at = pointer?.key === key ? pointer.at : null;
  const lines = plots.flatMap((one) => one.lines);
  const ticks = timeTicks(start, end);
  const marks = () => [
    ticks.map(({ time }) => upright("grid", x(time))),
    events.map(({ time }) => upright("change", x(time))),
    at !== null && upright("cursor", at),
  ];
  return [
    h("p", { class: "legend" }, lines.map(label), events.length > 0 && label({ kind: "change", name: "event" })),
    h("div", { class: "plots", tabindex: 0, role: "group", "aria-label": "Chart. The arrow keys show its values.", ...pointing(key, draw) },
      plots.map((one) => plot(one, x, marks())),
      h("svg", { class: "times" },
        h("text", { class: "amount", x: -18, y: 14 }, "UTC"),
        events.map(({ time }) => h("circle", { class: "change", cx: `${x(time)}%`, r: 3.5 })),
        ticks.filter(({ time }) => x(time) > 4 && x(time) < 96).map(({ time, text }) => h("text", { x: `${x(time)}%`, y: 14 }, text))),
      at !== null && reading(at, start + ((end - start) * at) / 100, lines, events.filter(({ time }) => Math.abs(x(time) - at) <= reach))),
  ];
}

const clamp = (percent) => Math.max(0, Math.min(100, percent));
const upright = (kind, at) => h("line", { class: kind, x1: `${at}%`, x2: `${at}%`, y2: "100%" });

// The sample has the class of its line, so both always look the same.
function label({ kind, name }) {
  const sample = kind === "change" ? h("circle", { class: kind, cx: 12, cy: 5, r: 3.5 }) : h("path", { class: kind, d: "M0 5H18" });
  return h("span", null, h("svg", { class: "sample" }, sample), name);
}

// pointing returns the handlers for a mouse, a finger and the arrow keys.
function pointing(key, draw) {
  const set = (at) => {
    pointer = at === null ? null : { key, at: clamp(at) };
    draw();
  };
  const move = (event) => {
    const box = event.currentTarget.getBoundingClientRect();
    set((100 * (event.clientX - box.left)) / box.width);
  };
  const leave = (event) => {
    if (pointer?.key === key && event.pointerType !== "touch") set(null);
  };
  const onkeydown = (event) => {
    const step = { ArrowLeft: -reach, ArrowRight: reach }[event.key];
    if (step) set((pointer?.at ?? 100) + step);
  };
  // Removing a chart blurs it in the middle of a draw, so that handler must wait.
  return { onpointerdown: move, onpointermove: move, onpointerleave: leave, onkeydown, onblur: (event) => queueMicrotask(() => leave(event)) };
}

function plot({ kind, whole, lines }, x, marks) {
  const peak = lines.flatMap((line) => line.runs.flat()).reduce((most, [, , value]) => Math.max(most, value), 0);
  const ticks = valueTicks(peak || 1, whole);
  const y = (value) => (100 - (100 * value) / ticks.at(-1)).toFixed(2);
  const steps = (run) => `M${x(run[0][0])} ${y(run[0][2])}${run.map(([, to, value]) => `V${y(value)}H${x(to).toFixed(2)}`).join("")}`;
  return h("svg", { class: kind, role: "img", "aria-label": `${lines[0].name} over time` },
    ticks.map((value) => [
      h("line", { class: "grid", x2: "100%", y1: `${y(value)}%`, y2: `${y(value)}%` }),
      h("text", { class: "amount", x: -8, y: `${y(value)}%` }, short(value)),
    ]),
    h("g", null, marks),
    h("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none" },
      lines.toReversed().map((line) => h("path", { class: line.kind, d: line.runs.filter((run) => run.length > 0).map(steps).join("") }))));
}

// valueTicks returns at most four round values, from 0 to the peak or above it.
function valueTicks(peak, whole) {
  const least = Math.max(peak / 3, whole ? 1 : 0);
  const step = [1, 2, 4, 5, 10].map((digit) => digit * 10 ** Math.floor(Math.log10(least))).find((one) => one >= least);
  return Array.from({ length: Math.ceil(peak / step) + 1 }, (_, i) => i * step);
}

function timeTicks(start, end) {
  const step = tickLengths.find((length) => length * mostTicks >= end - start) ?? tickLengths.at(-1);
  const ticks = [];
  for (let time = Math.ceil(start / step) * step; time <= end; time += step) ticks.push({ time, text: clock(time).slice(0, step < 60_000 ? 8 : 5) });
  return ticks;
}

// reading lists the values and events of one time, on the other side than the pointer.
function reading(at, time, lines, events) {
  return h("div", { class: at < 50 ? "reading right" : "reading", role: "status" },
    h("b", null, `${clock(time)} UTC`),
    lines.map(({ kind, name, runs }) => {
      const step = runs.flat().findLast(([from, to]) => from <= time && time <= to);
      return h("p", null, label({ kind, name: `${name}: ${step ? figure(step[2]) : "unknown"}` }));
    }),
    events.slice(0, mostEvents).map((event) => h("p", null, label({ kind: "change", name: `${clock(event.time)} ${event.text}` }))),
    events.length > mostEvents && h("p", { class: "dim" }, `and ${events.length - mostEvents} more`));
}
