// When users were affected, and why, as `roster incident` says.

import { call } from "./api.js";
import { h } from "./dom.js";
import { polled } from "./poll.js";
import { clock, count, moment, who } from "./words.js";

const mostIncidents = 100;
const harmless = ["EFFECT_NONE", "EFFECT_SERVED"];

// incidents shows the list, or one incident if the address names it.
export function incidents(_, draw, id) {
  const { value, problem } = id
    ? polled("incident", id, () => call("IncidentService/GetIncident", { id, stale: true }), draw)
    : polled("incidents", "", () => call("IncidentService/ListIncidents", { stale: true, page_size: mostIncidents }), draw);
  return [
    problem && h("p", { class: "problem", role: "alert" }, problem),
    value && (id ? one(value) : list(value)),
  ];
}

function list({ incidents, time, next_page_token, complete_since_time }) {
  return [
    incidents.length === 0 && h("p", { class: "dim" }, "There was no incident."),
    incidents.map((incident) => summary(incident, time)),
    next_page_token && h("p", { class: "dim" }, "`roster incident list` also shows the older ones."),
    complete_since_time && h("p", { class: "dim" }, `Incidents before ${moment(complete_since_time)} are not known.`),
  ];
}

function one({ incident, steps, omitted_steps, time }) {
  return [
    summary(incident, time),
    h("section", { id: "timeline" }, h("h2", null, "Timeline, UTC"),
      h("ol", { class: "log" }, steps.map((step) => h("li", null,
        h("time", { datetime: step.time, title: moment(step.time) }, clock(step.time)),
        h("span", null, step.message.text, step.count > 1 && ` (${step.count} times or more)`),
        h("span", { class: "dim" }, step.automatic ? "Roster" : who(step.actor)))))),
    omitted_steps > 0 && h("p", { class: "dim" }, `History has ${count(omitted_steps, "more step")}.`),
  ];
}

function summary(incident, now) {
  const { id, kind, start_time, end_time, occurrences, causes } = incident;
  const row = (name, ...content) => [h("dt", null, name), h("dd", null, content)];
  const length = roughly(seconds(incident, now));
  const title = `${kind === "planned" ? "Planned work" : "Incident"} ${id}`;
  return h("section", { class: "incident", "data-key": id },
    h("h2", null, h("a", { href: `#/incidents/${id}` }, title), " ", h("small", { class: end_time ? "dim" : "warn" }, end_time ? "over" : "not over")),
    h("dl", { class: end_time ? "finding over" : "finding" },
      row("Users", users(incident, now)),
      row("Cause", causes.map((cause) => cause.text).join("; ")),
      row("Began", `${moment(start_time)}, and ${end_time ? `lasted ${length}` : `goes on: ${length} so far`}`, occurrences > 1 && `; it happened ${occurrences} times`)));
}

// users returns the worst effect, and when it lasted.
function users({ kind, effect, periods }, now) {
  if (kind === "planned") return "sessions that outlasted a drain had to reconnect; any other harm has its own incident";
  const worst = periods.filter((period) => period.effect.code === effect.code);
  if (effect.code === "EFFECT_NONE") return "not affected";
  if (harmless.includes(effect.code) || worst.length === 0) return effect.text;
  const total = roughly(worst.reduce((sum, period) => sum + lasted(period, now), 0));
  const partlyUnknown = periods.some((period) => period.effect.code === "EFFECT_UNKNOWN" && !worst.includes(period));
  let limit = partlyUnknown ? "at least " : "";
  if (worst.some((period) => period.merged && !period.effect.args?.lasted)) limit = "up to ";
  return `for ${limit}${total} between ${clock(worst[0].start_time)} and ${clock(worst.at(-1).end_time) || "now"}: ${effect.text}`;
}

// lasted returns for how many seconds the effect of a period lasted. A merged one has the sum of its parts.
function lasted(period, now) {
  const sum = period.effect.args?.lasted;
  if (!sum) return seconds(period, now);
  const units = { h: 3600, m: 60, s: 1 };
  return [...sum.matchAll(/(\d+)([hms])/g)].reduce((total, [, n, unit]) => total + n * units[unit], 0);
}

function seconds({ start_time, end_time }, now) {
  return Math.max((Date.parse(end_time ?? now) - Date.parse(start_time)) / 1000, 1);
}

// roughly returns a duration with at most two units.
function roughly(seconds) {
  const [small, units] = seconds < 3600 ? [Math.round(seconds), ["m", "s"]] : [Math.round(seconds / 60), ["h", "m"]];
  return [Math.floor(small / 60), small % 60].map((n, i) => (n > 0 ? n + units[i] : "")).join("");
}
