// Shows a list of reasons. A long list must not push the rest of the page away.

import { h } from "./dom.js";

export function sentences(reasons, most) {
  const list = (some) => h("ul", { class: "sentences" }, some.map((reason) => h("li", null, reason.text)));
  if (reasons.length <= most + 1) return reasons.length > 0 && list(reasons);
  return [list(reasons.slice(0, most)), h("details", null, h("summary", null, `${reasons.length - most} more`), list(reasons.slice(most)))];
}
