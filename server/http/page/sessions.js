// Compares the sessions of each node with its share, while they are uneven.

import { h } from "./dom.js";
import { compare, figure, nodeLink } from "./words.js";

// mostBars is how many nodes are drawn: the fullest ones and the emptiest ones.
const mostBars = 12;

const sharesOf = (uneven) => [...uneven.above, ...uneven.between, ...uneven.below.toReversed()];

// unevenSessions draws one service on one store. With explained, it also says what Roster does.
export function unevenSessions(uneven, explained) {
  const all = sharesOf(uneven);
  const drawn = all.length <= mostBars ? all : [...all.slice(0, mostBars / 2), ...all.slice(-mostBars / 2)];
  // The scale stays while the sessions even out, unless a node has over three times its share.
  const most = Math.max(1, ...drawn.map(({ sessions, share }) => Math.max(sessions, 3 * share)));
  const percent = (value) => `${(100 * value) / most}%`;
  return h("section", { class: "shares", "data-key": `sessions ${uneven.service} ${uneven.store}` },
    h("h2", null, `Sessions of ${uneven.service} `, uneven.store && h("small", { class: "dim" }, `store ${uneven.store}`)),
    h("table", { class: "plain numbers" },
      h("thead", null, h("tr", null, h("th", { scope: "col" }, "node"), h("td"), h("th", { scope: "col" }, "sessions"), h("th", { scope: "col" }, "share"))),
      h("tbody", null, drawn.toSorted((a, b) => compare(a.node, b.node)).map((one) => {
        const isAbove = uneven.above.includes(one);
        return h("tr", { "data-key": one.node, class: isAbove && "above" },
          h("th", { scope: "row" }, nodeLink(one.node)),
          h("td", { class: "bar" }, h("svg", { "aria-hidden": "true" },
            h("rect", { y: "20%", height: "60%", width: percent(one.sessions) }),
            h("line", { x1: percent(one.share), x2: percent(one.share), y2: "100%" }))),
          h("td", { class: isAbove && "warn" }, figure(one.sessions)),
          h("td", { class: "dim" }, isAbove && "over ", figure(one.share)));
      }))),
    all.length > drawn.length && h("p", { class: "dim" }, "These are the fullest nodes and the emptiest ones."),
    explained && h("p", null, uneven.remedy.text));
}

// aboveShare returns a note for each service of which a node has far more sessions than its share.
export function aboveShare(load, id) {
  return (load?.uneven ?? []).flatMap(({ service, above }) => above.filter(({ node }) => node === id)
    .map(({ sessions, share }) => `${figure(sessions)} ${service} sessions, share ${figure(share)}`));
}
