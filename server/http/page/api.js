// Calls the cluster's API.

// retryAfter is in milliseconds.
export const retryAfter = 2000;

export const noAnswer = "Roster does not answer this page. If `roster ui` has ended, run it again.";

// call makes one call, such as "RolloutService/PauseRollout". The error is the cluster's own
// sentence.
export async function call(method, request, seconds = 15) {
  const answer = await fetch(`roster.v1.${method}`, {
    method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(request), signal: AbortSignal.timeout(seconds * 1000),
  }).catch((error) => {
    throw new Error(error.name === "TimeoutError" ? `Roster did not answer within ${seconds} seconds. If this was a change, look at History before you repeat it.` : noAnswer);
  });
  const text = await answer.text();
  if (!answer.headers.get("Content-Type")?.startsWith("application/json")) throw new Error(text);
  const body = JSON.parse(text);
  if (!answer.ok) throw new Error(body.message);
  return body;
}

// requestID returns a new id for one write: a UUIDv7 with the cluster's time.
export function requestID(time) {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  new DataView(bytes.buffer).setBigUint64(0, (BigInt(Date.parse(time)) << 16n) | 0x7000n | BigInt(bytes[6] & 15) << 8n | BigInt(bytes[7]));
  bytes[8] = (bytes[8] & 0x3f) | 0x80;
  const hex = [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

// encode returns a text in base64. A request may have the text itself, but an unfinished file such
// as "name" would then be read as base64.
export function encode(text) {
  return btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(""));
}
