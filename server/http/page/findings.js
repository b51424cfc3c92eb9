// Says what is wrong, as `roster status` does: the effect on users, the cause, and one command.

import { h } from "./dom.js";
import { sentences } from "./sentences.js";

const mostFaults = 3;
const mostNotes = 4;

export function findings(status) {
  const faults = status.findings.filter(({ effects }) => effects.length > 0).map(fault);
  const notes = status.findings.filter(({ effects }) => effects.length === 0).map(note);
  return [
    faults.slice(0, mostFaults),
    faults.length > mostFaults && h("details", null, h("summary", null, `${faults.length - mostFaults} more`), faults.slice(mostFaults)),
    sentences(notes, mostNotes),
  ];
}

function fault({ effects, cause, actions, fix, severity }) {
  const row = (name, reasons) => reasons[0] && [h("dt", null, name), h("dd", null, reasons.map((reason) => h("p", null, reason.text)))];
  return h("dl", { class: "finding" }, row(severity === "warning" ? "Warning" : "Users", effects), row("Cause", [cause]), row("Roster", actions), row("Next", [fix]));
}

function note({ cause, fix }) {
  return { text: [cause, fix].filter(Boolean).map((reason) => reason.text).join("; ") };
}
