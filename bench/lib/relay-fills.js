/** Directories of relays with many families, written directly in the format of release 0.5. */
import { createHash, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { Level } from 'level';
import { built } from './built.js';

const { encodePayload } = await built('marks/payload-cbor-codec');
const { withChecksum } = await built('store/database/checksum');
const { agentKey, AgentPart } = await built('store/database/key-layout');

/** @typedef {{ families: number, items: number, bytes: number }} Shape */

export const CHAIN = 'c'.repeat(16);
export const noise = (/** @type {number} */ length) => new Uint8Array(randomBytes(length));
const ownerOf = (/** @type {number} */ family) => createHash('sha256').update(String(family)).digest('hex');
export const storeOf = (/** @type {number} */ family) => ownerOf(family).slice(0, 32);

/**
 * Each family has a store with one chain, and one sealed box.
 * @param {string} dir of a stopped relay of 0.5
 * @param {Shape} shape
 */
export async function fill(dir, shape) {
  /** @type {Level<Uint8Array, Uint8Array>} */
  const db = new Level(join(dir, 'db'), { keyEncoding: 'view', valueEncoding: 'view' });
  await db.open();
  let batch = db.batch();
  // Without a number, 0.5 takes the agent for one that never ran.
  const ran = agentKey('hearsay/kept', AgentPart.ran);
  batch.put(ran, withChecksum(ran, Uint8Array.of(100)));
  for (const [name, value] of recordsOf(shape)) {
    const key = agentKey('hearsay/kept', AgentPart.saved, name);
    batch.put(key, withChecksum(key, value));
    if (batch.length * shape.bytes < 1e6) continue;
    await batch.write();
    batch = db.batch();
  }
  await batch.write();
  await db.close();
}

/**
 * Nearly in the order of their keys, which spares LevelDB most compactions.
 * @param {Shape} shape
 * @returns {Generator<[string, Uint8Array]>}
 */
function* recordsOf({ families, items, bytes }) {
  const owners = Array.from({ length: families }, (_, family) => ownerOf(family)).sort();
  const stores = owners.map((by) => ({ by, id: by.slice(0, 32) }));
  const atMs = Date.now();
  for (const { by, id } of stores) yield [`chain/${id}/${CHAIN}`, encodePayload([items, id, '', 1, atMs, by])];
  for (const { id } of stores) {
    const all = noise(items * bytes);
    for (let n = 1; n <= items; n += 1) yield [`item/${id}/${CHAIN}/${n}`, all.subarray((n - 1) * bytes, n * bytes)];
  }
  for (const [i, by] of owners.entries())
    yield [`letter/${atMs + i}`, encodePayload({ number: atMs + i, to: by, by, atMs, bytes: noise(900) })];
  for (const { by, id } of stores) yield [`shelf/${id}`, encodePayload([by, atMs, false])];
}
