// Everything about one node.

import { actions } from "./actions.js";
import { call } from "./api.js";
import { h } from "./dom.js";
import { health, serviceWord } from "./health.js";
import { log } from "./history.js";
import { notes, userShare } from "./matrix.js";
import { polled } from "./poll.js";
import { aboveShare } from "./sessions.js";
import { count, figure, moment, unit } from "./words.js";

const mostEvents = 20;

export function node(state, draw, id) {
  const row = state.status.nodes.find((one) => one.id === id);
  if (!row) return h("p", { class: "problem", role: "alert" }, "No node has this id. ", h("a", { href: "#/" }, "The overview lists all nodes."));
  const record = polled("node", id, () => call("NodeService/GetNode", { id, stale: true }), draw);
  const events = polled("node events", id, () => call("EventService/ListEvents", { node: id, stale: true, page_size: mostEvents }), draw);
  const load = polled("node load", id, () => call("LoadService/ListLoad", { node: id }), draw);
  const n = record.value?.node;
  const place = [row.region && `region ${row.region}`, row.zone && `zone ${row.zone}`, row.pools.length > 0 && `pool ${row.pools.join(", ")}`, n && `capacity\u00a0${n.capacity}`, userShare(row)];
  return [
    h("section", { class: "headline" },
      h("h1", null, id, " ", h("small", { class: row.state === "down" ? "bad" : notes(row).length > 0 ? "warn" : "good" }, notes(row).join(", ") || "up")),
      h("p", { class: "dim" }, place.filter(Boolean).join(" · ")),
      record.problem && h("p", { class: "problem", role: "alert" }, record.problem)),
    n && [
      actions(state, n, draw),
      h("div", { class: "columns even" },
        h("div", null,
          part("errors", "Last errors", errors(n)),
          services(n, record.value.health, row.health ?? []),
          part("load", "Load", figures(load.value?.load.nodes[0]), load.problem || "No figures. Only ready services have them.",
            aboveShare(load.value?.load, id).map((text) => h("p", { class: "warn" }, `Far above its share: ${text}`)))),
        h("div", null,
          part("queue", "Queue", queues(n, row), "Nothing waits only on this node."),
          part("versions", "Versions", [["agent", n.agent_version || "unknown"], ...n.daemons.map(version)]),
          part("certificates", "Certificates", n.daemons.flatMap((daemon) => daemon.certificates.map((one) => certificate(daemon, one)))),
          n.daemons.filter((daemon) => daemon.sender).map((daemon) => part("sender", "Sending", [sender(daemon)])),
          part("labels", "Labels", Object.entries(n.labels)))),
      h("section", { id: "events" }, h("h2", null, "Events"), log(events.value?.events ?? [])),
    ],
  ];
}

// part lists pairs of a name and its content. Without pairs it says none, or is left out.
function part(id, title, pairs, none, more) {
  if (pairs.length === 0 && !none) return null;
  return h("section", { id, "data-key": id }, h("h2", null, title), pairs.length === 0 ? h("p", { class: "dim" }, none) : list(pairs), more);
}

const list = (pairs) => h("dl", { class: "pairs" }, pairs.map(([name, ...content]) => [h("dt", null, name), h("dd", null, content)]));

// services lists those that are assigned or run anyway. The others open with a click.
function services(n, grades, faults) {
  const inUse = ({ name }) => n.assignments.some((one) => one.service === name) || n.reports.some((one) => one.service === name && one.state === "serving");
  const rows = (used) => n.claims.services.filter((claim) => inUse(claim) === used).map((claim) => service(n, claim, grades, faults));
  const others = rows(false);
  return part("endpoints", "Services and endpoints", rows(true), "No service is assigned.",
    others.length > 0 && h("details", null, h("summary", { class: "dim" }, `${others.length} not assigned`), list(others)));
}

const line = (text, colour) => text && h("div", null, h("span", { class: colour }, text));

// On a node that is down, the stand-in flag only says that the node has no slot.
function placeIn(n, assignment) {
  if (!assignment.stand_in) return "pool";
  return n.state === "down" ? "no slot in pool" : "stands in for pool";
}

function service(n, claim, grades, faults) {
  const assignment = n.assignments.find((one) => one.service === claim.name);
  const report = n.reports.find((one) => one.service === claim.name);
  const [word, colour] = stateOf(n, assignment, report, faults.find((one) => one.service === claim.name));
  const address = ({ host, port, path, tls }) => `${host.includes(":") ? `[${host}]` : host}:${port}${path}${["starttls", "implicit"].includes(tls) ? `, TLS ${tls}` : ""}`;
  return [claim.name, h("span", { class: colour }, word), assignment?.pool && h("span", { class: "dim" }, `, ${placeIn(n, assignment)} ${assignment.pool}`),
    health(grades.find((one) => one.service === claim.name)),
    claim.endpoints.map((endpoint) => line(address(endpoint), "dim"))];
}

function stateOf(n, assignment, report, fault) {
  if (!assignment) return [report?.state === "serving" && n.state !== "down" ? "runs, not assigned" : "not assigned", "dim"];
  if (n.state === "down") return ["down", "bad"];
  if (assignment.wanted === "draining") return ["draining", "warn"];
  if (report?.state !== "serving" && report?.state !== "failing") return ["starting", "warn"];
  // The status may be a moment older than the report.
  if (!fault && (report.check_failed || report.state === "failing")) return ["sick or stopped", "bad"];
  const word = serviceWord(fault);
  if (word === "sick" || word === "does not listen") return [word, "bad"];
  return [word, fault ? "warn" : "good"];
}

function errors(n) {
  const all = [
    ...n.reports.flatMap((report) => [
      [report.service, (report.check_failed || report.state === "failing") && (report.detail || "it fails"), "bad"],
      ...report.notices.map((notice) => [report.service, notice.text, "warn"]),
    ]),
    ...n.backoffs.map((backoff) => [backoff.service, `failed ${count(backoff.failures, "time")}, last at ${moment(backoff.last_failure_time)}: ${backoff.reason?.text ?? ""}`, "warn"]),
    ["freeze file", n.host_freeze, "warn"],
    ["second agent", n.second_agent && `an agent at ${n.second_agent.address} uses this id too`, "bad"],
  ];
  return all.filter(([, text]) => text).map(([name, text, colour]) => [name, line(text, colour)]);
}

function figures(load) {
  return [...Map.groupBy(load?.series ?? [], (series) => series.service)].map(([name, all]) =>
    [name, all.filter((series) => series.value !== null).map((series) => line(`${figure(series.value)} ${unit(series.metric)}${series.store ? ", in a shared store" : ""}`))]);
}

function queues(n, row) {
  const listed = n.daemons.filter((daemon) => daemon.queue).map(({ name, queue }) => [name,
    line(queue.list_error, "warn") || line(`${queue.partial ? "at least " : ""}${count(queue.messages, "message")}: ${queue.deferred} deferred, ${queue.held} held`),
    queue.oldest_time && line(`the oldest arrived at ${moment(queue.oldest_time)}`, "dim"),
    queue.destinations.map((to) => line(`${to.domain}: ${count(to.messages, "message")}${to.last_error ? `, ${to.last_error}` : ""}`, "dim")),
    line(queue.flush_error, "warn")]);
  const move = n.queue_move;
  return [
    ...listed,
    listed.length === 0 && row.queued_messages > 0 && ["on its disk", count(row.queued_messages, "message")],
    row.queue_unknown && ["on its disk", line("The length of a queue is unknown.", "warn")],
    move && [`move to ${move.to}`, line(move.progress ? `${move.progress.state}, ${move.progress.left} of ${move.progress.total} left` : "ordered"), line(move.progress?.last_error, "warn"),
      (move.progress?.stays ?? []).map((stay) => line(`${count(stay.messages, "message")} cannot move: ${stay.cause} ${stay.detail}`, "warn"))],
  ].filter(Boolean);
}

function version(daemon) {
  return [daemon.name, line(daemon.running ? daemon.version || "unknown" : "does not run"), line(daemon.version_error, "dim"),
    daemon.program_changed && line(`needs a restart: the program on disk is ${daemon.disk_version || "newer"}`, "warn"),
    daemon.changed_config && line(`needs a restart: ${daemon.changed_config} has changed`, "warn")];
}

function certificate(daemon, one) {
  const colour = { valid: "good", ends_soon: "warn" }[one.validity] ?? "bad";
  return [daemon.name, one.end_time && line(`${one.validity.replaceAll("_", " ")}; its end is ${one.end_time.slice(0, 16).replace("T", " ")} UTC`, colour), line(one.names.join(", ")),
    line(`${one.from_file ? "in the file for" : "served at"} port ${one.ports.join(", ")}`, "dim"),
    one.file_is_newer && line(`needs a reload: ${one.file} is newer`, "warn"),
    line(one.file_error, "bad"), line(one.reload_error, "warn"), line(one.unknown && `unknown: ${one.unknown}`, "warn")];
}

function sender({ name, sender }) {
  return [name, line(sender.relay_host ? `through ${sender.relay_host}` : [sender.helo, ...sender.addresses].join(" ")), line(sender.unknown, "warn"),
    sender.faults.map((fault) => line(`${fault.check.toUpperCase()} fails: ${fault.fix}`, fault.check === "helo" ? "warn" : "bad"))];
}
