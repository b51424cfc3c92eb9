// Draws which nodes serve what: nodes on the left, grouped by pool or region, and lines to
// their services on the right. The comparison of the models follows.

import { h } from "./dom.js";
import { models } from "./models.js";
import { compare, count } from "./words.js";

let by = "pool";

// Sizes in units of the drawing.
const width = 720;
const boxWidth = 400;
const serviceX = 570;
const row = 30;
const margin = 8;

export function topology({ status }, draw) {
  if (status.nodes.length === 0) return h("p", { class: "dim" }, "No node has registered yet.");
  const choose = (event) => {
    by = event.target.value;
    draw();
  };
  return [h("section", null,
    h("label", { class: "actions" }, "Group nodes by", h("select", { onchange: choose },
      h("option", { value: "pool" }, "pool"), h("option", { value: "region" }, "region"))),
    h("div", { class: "scroll" }, drawing(status)),
    list(status)),
  models(status, draw)];
}

// list has the content of the drawing as text. Phones show it instead.
function list(status) {
  const note = { standin: " (stand-in)", draining: " (draining)", sick: " (sick)" };
  const services = (node) => [...new Set([...node.services, ...node.draining])].map((name) => name + (note[kind(node, name)] ?? "")).join(", ");
  return h("div", { class: "groups" }, groups(status.nodes).map(({ title, rows }) => [
    h("h3", null, title),
    h("dl", { class: "pairs" }, rows.map((nodes) => [
      h("dt", null, services(nodes[0]) || "nothing"),
      h("dd", { class: fault(nodes[0]) && "bad" }, fold(nodes)),
    ])),
  ]));
}

function drawing(status) {
  let y = margin;
  const boxes = groups(status.nodes).map(({ title, rows }) => {
    const box = { title, y, rows: rows.map((nodes, i) => ({ nodes, y: y + row * (i + 1.5) })) };
    y += row * (rows.length + 1) + 2 * margin;
    return box;
  });
  const rows = boxes.flatMap((box) => box.rows);
  const services = spread(rows, y);
  return h("svg", { viewBox: `0 0 ${width} ${Math.max(y, services.length * 1.5 * row)}`, class: "drawing", role: "img", "aria-label": "Nodes and their services" },
    rows.flatMap((from) => services.filter((to) => serves(from.nodes[0], to.name)).map((to) => {
      const middle = (boxWidth + serviceX) / 2;
      return h("path", { d: `M${boxWidth} ${from.y} C${middle} ${from.y} ${middle} ${to.y} ${serviceX} ${to.y}`, class: kind(from.nodes[0], to.name) });
    })),
    boxes.map((box) => h("g", null,
      h("rect", { x: 0.5, y: box.y, width: boxWidth, height: row * (box.rows.length + 1), rx: 6 }),
      h("text", { x: 12, y: box.y + row * 0.65, class: "title" }, box.title),
      box.rows.map(({ nodes, y }) => h("text", { x: 12, y: y + 4, class: fault(nodes[0]) && "lost" }, fold(nodes))))),
    services.map(({ name, y }) => h("g", null,
      h("rect", { x: serviceX, y: y - row / 2, width: width - serviceX - 1, height: row, rx: row / 2 }),
      h("text", { x: (serviceX + width) / 2, y: y + 4, class: "service" }, name))));
}

// groups returns the nodes by pool or region. Nodes that serve the same share a row.
function groups(nodes) {
  const title = (node) => (by === "region" ? node.region && `region ${node.region}` : node.pools.join(" + ")) || `no ${by}`;
  const does = (node) => JSON.stringify([node.services, node.stand_ins, node.draining, node.state === "down", sickServices(node)]);
  const sorted = [...nodes].sort((a, b) => compare(a.id, b.id));
  return [...Map.groupBy(sorted, title)].map(([title, members]) => ({ title, rows: [...Map.groupBy(members, does).values()] }));
}

// spread places the services near the rows that serve them, so that few lines cross.
function spread(rows, height) {
  const names = [...new Set(rows.flatMap(({ nodes: [node] }) => [...node.services, ...node.draining]))];
  const centre = (name) => {
    const from = rows.filter(({ nodes: [node] }) => serves(node, name));
    return from.reduce((sum, { y }) => sum + y, 0) / from.length;
  };
  const step = Math.max(height / names.length, 1.5 * row);
  return names.map((name) => ({ name, centre: centre(name) })).sort((a, b) => a.centre - b.centre || compare(a.name, b.name))
    .map(({ name }, i) => ({ name, y: step * (i + 0.5) }));
}

function serves(node, service) {
  return node.services.includes(service) || node.draining.includes(service);
}

function kind(node, service) {
  if (node.state === "down") return "lost";
  if (node.draining.includes(service)) return "draining";
  if (sickServices(node).includes(service)) return "sick";
  return node.stand_ins.includes(service) ? "standin" : "";
}

// sickServices returns the services that a node should serve, and that fail a check or do not answer.
function sickServices(node) {
  const isSick = ({ grade }) => grade === "impaired" || grade === "gone";
  return (node.health ?? []).filter(isSick).map(({ service }) => service);
}

// fault returns what is wrong with a node, or an empty text.
function fault(node) {
  if (node.state === "down") return "down";
  return sickServices(node).length > 0 ? "sick" : "";
}

function fold(nodes) {
  const names = nodes.map((node) => node.id);
  const all = names.join("  ");
  const note = fault(nodes[0]) && `: ${fault(nodes[0])}`;
  return (all.length <= 50 ? all : `${names[0]} … ${names.at(-1)}, ${count(names.length, "node")}`) + note;
}
