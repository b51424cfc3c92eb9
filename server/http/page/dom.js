// Builds and updates the document. Text is only ever inserted as text, never as markup.

const svgTags = new Set(["svg", "g", "path", "line", "rect", "circle", "text", "title"]);
const proseTags = new Set(["p", "li", "span", "td", "th", "dd", "dt", "summary", "h1", "h2", "h3", "a", "b", "small", "button", "label", "code"]);
const handlers = ["onclick", "onchange", "oninput", "onsubmit", "onkeydown", "ondragover", "ondragleave", "ondrop", "onpointerdown", "onpointermove", "onpointerleave", "onblur"];

// h returns a new element. Children are elements, texts or lists of them; null, false and
// empty texts are left out.
export function h(tag, attributes, ...children) {
  const element = svgTags.has(tag) ? document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value === null || value === undefined || value === false) continue;
    if (handlers.includes(name)) element[name] = value;
    else element.setAttribute(name, value === true ? "" : value);
  }
  const present = children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false && child !== "");
  element.append(...(proseTags.has(tag) ? present.flatMap(withCommands).flatMap(wholeNames) : present));
  return element;
}

// withCommands marks the commands and keys in a sentence, which stand between backquotes.
function withCommands(child) {
  if (typeof child !== "string") return child;
  return child.split(/`([^`]+)`/).map((part, i) => (i % 2 === 1 ? h("code", null, part) : part));
}

// wholeNames keeps names such as node-10 on one line. A very long one may still break.
function wholeNames(child) {
  if (typeof child !== "string" || !child.includes("-")) return child;
  return child.split(/(\s+)/).map((word) => {
    if (!/\w-\w/.test(word)) return word;
    const name = document.createElement("span");
    name.className = word.length <= 24 ? "whole" : "whole long";
    name.textContent = word;
    return name;
  });
}

// show makes the content of an element equal to children. It changes only what differs, so
// that focus, selection, scroll position and typed text stay.
export function show(parent, ...children) {
  const wanted = h(parent.tagName, null, ...children);
  updateChildren(parent, wanted);
}

function updateChildren(old, wanted) {
  const present = [...old.childNodes];
  const next = [...wanted.childNodes];
  next.forEach((node, i) => {
    if (i >= present.length) old.append(node);
    else if (alike(present[i], node)) update(present[i], node);
    else present[i].replaceWith(node);
  });
  for (const rest of present.slice(next.length)) rest.remove();
}

// alike reports whether an old node can become the new one. Elements with different keys
// are different things.
function alike(old, node) {
  return old.nodeName === node.nodeName && old.dataset?.key === node.dataset?.key;
}

function update(old, node) {
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== node.data) old.data = node.data;
    return;
  }
  if (old.nodeName === "DETAILS") node.open = old.open; // the user decides that
  for (const { name } of [...old.attributes]) if (!node.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of node.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  for (const name of handlers) if (old[name] !== node[name]) old[name] = node[name];
  if (node.type === "checkbox") old.checked = node.checked;
  if (node.type === "range") old.value = node.value;
  if (old.nodeName !== "TEXTAREA") updateChildren(old, node);
}
