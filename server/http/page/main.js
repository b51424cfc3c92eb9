// The page: a header with the views, and the view that the address names.

import { h, show } from "./dom.js";
import { follow } from "./live.js";
import { clock } from "./words.js";
import { history } from "./history.js";
import { incidents } from "./incidents.js";
import { load } from "./load.js";
import { node } from "./node.js";
import { overview } from "./overview.js";
import { plan } from "./plan.js";
import { topology } from "./topology.js";
import { whatif } from "./whatif.js";

// Each view is a function from the live state to its content. One without a title is only reached
// by a link, and gets the rest of its address.
const views = {
  overview: { title: "Overview", content: overview },
  load: { title: "Load", content: load },
  incidents: { title: "Incidents", content: incidents },
  history: { title: "History", content: history },
  plan: { title: "Plan", content: plan },
  whatif: { title: "What if", content: whatif },
  topology: { title: "Topology", content: topology },
  node: { content: node },
};

let state = { headline: "", status: null, events: [], may: new Set(), problem: "" };

function staleNote(status) {
  const member = status.members.find((m) => m.id === (status.passed_on_to || status.answered_by))?.name ?? "a member";
  return `No leader has confirmed this page. It shows what ${member} knew ${status.age ? `${status.age} ago` : "last"}.`;
}

function draw() {
  const [, asked, rest = ""] = location.hash.split("/");
  const name = Object.hasOwn(views, asked) ? asked : "overview";
  const { status, problem, headline } = state;
  // A hidden page does not follow the cluster, so its title must not tell the status.
  const word = problem ? "NO ANSWER" : headline;
  document.title = [!document.hidden && word, status?.cluster, "Roster"].filter(Boolean).join(" · ");
  show(document.getElementById("head"),
    h("a", { class: "home", href: "#/" }, h("b", null, "Roster"), " ", h("span", null, status?.cluster ?? "")),
    h("nav", null, Object.entries(views).map(([key, view]) =>
      view.title && h("a", { href: `#/${key}`, "aria-current": key === name && "page" }, view.title))),
    h("span", { id: "time" }, status && `${clock(status.time)} UTC`));
  if (!status && !problem) return;
  show(document.getElementById("view"),
    problem && h("p", { class: "problem", role: "alert" }, problem, status && ` This page shows the state at ${clock(status.time)} UTC.`),
    !problem && status?.stale && h("p", { class: "problem", role: "status" }, staleNote(status)),
    status && h("div", { "data-key": `${name}/${rest}`, class: problem && "old" }, views[name].content(state, draw, rest)));
}

document.addEventListener("visibilitychange", draw);
addEventListener("hashchange", () => {
  draw();
  document.getElementById("view").focus({ preventScroll: true });
  scrollTo(0, 0);
});
follow((latest) => {
  state = latest;
  draw();
}, (time) => {
  document.getElementById("time").textContent = `${clock(time)} UTC`;
});
