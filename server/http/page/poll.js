// Reads what the live status does not have, again and again while a view shows it.

// every is the shortest pause between two calls, in milliseconds. After a slow call, it is longer.
const every = 2000;

const slots = new Map();

// polled returns the newest value that read has given for a key, and the problem of the last call.
// A slot keeps one key. The calls end when draw no longer asks for the slot, or the page is hidden.
export function polled(slot, key, read, draw) {
  if (slots.get(slot)?.key !== key) slots.set(slot, { key, value: null, problem: "", due: true });
  const entry = slots.get(slot);
  if (entry.due && !document.hidden) refresh(entry, read, draw);
  return entry;
}

async function refresh(entry, read, draw) {
  entry.due = false;
  const began = Date.now();
  try {
    entry.value = await read();
    entry.problem = "";
  } catch (error) {
    entry.problem = error.message;
  }
  setTimeout(() => {
    entry.due = true;
    draw();
  }, Math.max(every, 10 * (Date.now() - began)));
  draw();
}
