/**
 * Measures how fast a node takes in new rumors, with everything but a link: router, host, wrapper and store. A
 * simulated pal sends them, as far ahead of the acknowledgements as a real one: node store-inbound.js <dir> <count>
 * <durability>. Prints one JSON object.
 */
import { Buffer } from 'node:buffer';
import process, { argv } from 'node:process';
import { setImmediate as turn } from 'node:timers/promises';
import { defineMarks, withGossip } from 'hearsay';
import * as z from 'zod';
import { nowMs } from './message.js';

/** @import { NodeMessage } from '../../src/network/peers/wire/messages.ts' */
/** @import { PeerId } from 'hearsay' */

const built = (/** @type {string} */ path) => import(new URL(`../../dist/${path}.js`, import.meta.url).href);
// The package exports none of these.
const { fact } = /** @type {typeof import('../../src/base/agent.ts')} */ (await built('base/agent'));
const { encodePayload } = /** @type {typeof import('../../src/marks/payload-cbor-codec.ts')} */ (
  await built('marks/payload-cbor-codec')
);
const { systemClock } = /** @type {typeof import('../../src/base/clock.ts')} */ (await built('base/clock'));
const { DEFAULT_NODE_LIMITS } = /** @type {typeof import('../../src/base/limits.ts')} */ (await built('base/limits'));
const { ACK, RumorFrameReader, RumorFrameWriter, ID_AT, recordOf } =
  /** @type {typeof import('../../src/runtime/exchange/rumor-frame-format.ts')} */ (
    await built('runtime/exchange/rumor-frame-format')
  );
const { HALF_ID_BYTES } = /** @type {typeof import('../../src/base/ids.ts')} */ (await built('base/ids'));
const { Host } = /** @type {typeof import('../../src/runtime/host/host.ts')} */ (await built('runtime/host/host'));
const { decodeMessage, encodeMessage } = /** @type {typeof import('../../src/network/peers/wire/messages.ts')} */ (
  await built('network/peers/wire/messages')
);
const { MessageRouter } = /** @type {typeof import('../../src/network/peers/wire/message-router.ts')} */ (
  await built('network/peers/wire/message-router')
);
const { TopicNames } = /** @type {typeof import('../../src/network/peers/wire/topic-names.ts')} */ (
  await built('network/peers/wire/topic-names')
);
const { seededRandom } = /** @type {typeof import('../../src/base/random.ts')} */ (await built('base/random'));
const { openStore } = /** @type {typeof import('../../src/store/open-store.ts')} */ (await built('store/open-store'));
const { encodeRumor, rumorId } = /** @type {typeof import('../../src/marks/rumor-format.ts')} */ (
  await built('marks/rumor-format')
);

const OUR = /** @type {PeerId} */ ('0'.repeat(64));
const PAL = /** @type {PeerId} */ ('b'.repeat(64));
const AGENT = 'bench';
const MARK = 'message';
/** A message with its CBOR header. */
const PAYLOAD_BYTES = 256;
const CBOR_BYTES = 2;
const BODY_BYTES = PAYLOAD_BYTES - CBOR_BYTES;
/** Rumors in one turn of the event loop, as a link delivers them. */
const RUMORS_PER_TURN = 250;
/** Rumors without an acknowledgement, as a pal has them. */
const WINDOW = 2_048;

const [, , dir = '', counted = '', durability = 'process'] = argv;
const count = Number(counted);
const store = await openStore({ dir }, DEFAULT_NODE_LIMITS, Date.now, {
  durability: durability === 'power' ? 'power' : 'process',
});
const marks = defineMarks({ [MARK]: z.instanceof(Uint8Array) });
const reader = new RumorFrameReader();
const writer = new RumorFrameWriter();
const record = Buffer.from(
  recordOf(new Uint8Array(HALF_ID_BYTES), encodeRumor(MARK, encodePayload(new Uint8Array(BODY_BYTES).fill(7))).bytes),
);
const ids = makeIds();
let delivered = 0;
let sub = -1;
let acknowledged = 0;
let wake = () => {};

const nothing = () => undefined;
const host = new Host({
  our: OUR,
  clock: systemClock,
  store,
  limits: DEFAULT_NODE_LIMITS,
  networkId: AGENT,
  random: seededRandom(1),
  isAdmin: () => false,
  pals: () => ({ isPal: () => true, isNear: () => true, known: new Map() }),
  friends: {
    membersOf: () => [],
    devicesNamedBy: (id) => [id],
    refusalOf: nothing,
    inviters: [],
    standingsUnder: () => () => 'owed',
    readershipUnder: (config) => ({ config, people: new Map(), members: new Map() }),
    isAlone: () => false,
    isBlocked: () => false,
    isOwn: () => false,
    devicesOf: (id) => [id],
    personOf: nothing,
    hasOtherDevices: () => false,
    awaited: nothing,
    hasBackedOff: () => false,
  },
  sign: () => new Uint8Array(),
  lost: nothing,
  report: nothing,
});
const router = new MessageRouter({
  names: new TopicNames(OUR, () => host.topics),
  clock: systemClock,
  limits: DEFAULT_NODE_LIMITS,
  links: {
    send: (_peer, bytes, rest) => {
      const decoded = decodeMessage(rest === undefined ? bytes : Buffer.concat([bytes, rest]));
      if (decoded.ok) answer(decoded.message);
      return true;
    },
    congested: () => false,
  },
  want: nothing,
  unknown: nothing,
  misbehaved: (_peer, reason) => {
    throw new Error(reason);
  },
  watched: nothing,
  poked: nothing,
  record: nothing,
  overlay: nothing,
  find: nothing,
  barrier: (done) => host.barrier(done),
});

/**
 * Answers as the pal.
 * @param {NodeMessage} message
 */
function answer(message) {
  if (message.type === 'Watch' && message.path === '/~/gossip/gossip') {
    const { sub: asked } = message;
    setImmediate(() => {
      router.received(PAL, encodeMessage({ type: 'WatchAck', sub: asked, refused: '' }));
      sub = asked;
    });
  } else if (message.type === 'Receipts') {
    for (reader.open(message.records); reader.next();) if (reader.kind === ACK) acknowledged = reader.length;
    wake();
  }
}

/** @param {number} upTo */
async function acknowledgedTo(upTo) {
  while (acknowledged < upTo) await new Promise((/** @type {(value?: unknown) => void} */ resolve) => (wake = resolve));
}

/**
 * Makes the next rumor, whose id is known, since making rumors is the pal's work.
 * @param {number} number
 */
function rumor(number) {
  record.writeUInt32BE(number, record.length - BODY_BYTES);
  ids.copy(record, ID_AT, number * HALF_ID_BYTES, (number + 1) * HALF_ID_BYTES);
  return record;
}

/** @returns the ids of all rumors, one after the other */
function makeIds() {
  const all = Buffer.alloc(count * HALF_ID_BYTES);
  const payload = record.subarray(record.length - PAYLOAD_BYTES);
  for (let number = 0; number < count; number += 1)
    all.write(
      rumorId(AGENT, MARK, rumorPayload(payload, number)).slice(0, 2 * HALF_ID_BYTES),
      number * HALF_ID_BYTES,
      'hex',
    );
  return all;
}

/**
 * @param {Buffer} payload
 * @param {number} number
 */
function rumorPayload(payload, number) {
  payload.writeUInt32BE(number, CBOR_BYTES);
  return payload;
}

function rss() {
  globalThis.gc?.();
  return process.memoryUsage.rss();
}

host.connect(router);
await host.run('pals', {
  onWatch: (path) => fact([], 'pals-effect', { type: path === '/targets' ? 'meet' : 'near', peer: PAL }),
});
router.linkUp(PAL);
const agent = {
  onAgent: () => {
    delivered += 1;
  },
};
await host.run(AGENT, withGossip(agent, { hops: 1, hear: 'targets', marks }));
while (sub < 0) await turn();
const startedMs = nowMs();
const cpu = process.cpuUsage();
let halfway = 0;
for (let sent = 0; sent < count;) {
  for (const end = Math.min(sent + RUMORS_PER_TURN, count); sent < end; sent += 1) writer.rumor(rumor(sent), 0);
  router.received(PAL, encodeMessage({ type: 'Rumors', sub, records: writer.take() }));
  await acknowledgedTo(sent - WINDOW);
  // A node that is further behind asks a real pal again, which this one cannot do.
  do await turn();
  while (delivered < sent - WINDOW);
  if (halfway === 0 && sent >= count / 2) halfway = rss();
}
while (delivered < count) await turn();
await store.flush();
const { user, system } = process.cpuUsage(cpu);
const ms = nowMs() - startedMs;
const end = rss();
host.stopAll();
await store.close();
if (delivered !== count) throw new Error(`${delivered} of ${count} were delivered.`);
console.log(
  JSON.stringify({
    perSecond: (count / ms) * 1000,
    cpuMicros: (user + system) / count,
    rssMib: end / 2 ** 20,
    rssGrowthMib: (end - halfway) / 2 ** 20,
  }),
);
// Watches without an answer would keep the process running.
process.exit();
