/** The messages of the chat scenarios: numbered lines of text. */

export const LINE_BYTES = 100;
const AT_ONCE = 100;
const WORDS = 'we could take the early train and have breakfast there shall meet at eight who brings maps'.split(' ');

/** A line that starts with its number. Its words vary, so that it compresses like text. @param {number} number */
export function lineOf(number) {
  let line = `${number}`;
  for (let dice = number + 1; line.length < LINE_BYTES;) {
    dice = (dice * 48_271) % 2_147_483_647;
    line += ` ${WORDS[dice % WORDS.length]}`;
  }
  return line.slice(0, LINE_BYTES);
}

/** @param {string} line */
export function numberOf(line) {
  return Number.parseInt(line, 10);
}

/** The first `count` lines, in batches. @param {number} count */
export function* batchesOf(count) {
  for (let at = 0; at < count; at += AT_ONCE)
    yield Array.from({ length: Math.min(AT_ONCE, count - at) }, (_, i) => lineOf(at + i));
}

/**
 * Sends the first `count` lines, and waits after each batch.
 * @param {(line: string) => unknown} send
 * @param {number} count
 */
export async function sendLines(send, count) {
  for (const batch of batchesOf(count)) await Promise.all(batch.map((line) => send(line)));
}

/** @param {number} count */
export function groupNames(count) {
  return Array.from({ length: count }, (_, i) => `group ${i}`);
}

/** Receipts and writes follow a message within this time, in ms. hearsay's database is written every 5 s. */
export const DEFERRED_MS = 5_500;
