/** Fills a relay's store with other users' outboxes or registrations for push, by the requests that they would make. */
import { randomBytes } from 'node:crypto';
import { MemoryLevel } from 'memory-level';
import { built } from './built.js';
import { SEED } from './relay-user.js';

const { outboxIdOf } = await built('extensions/keepers/outbox-wire');
const { encodePayload } = await built('marks/payload-cbor-codec');
const { startRelayNode } = await built('full/relay-node');
const { PostgresDatabase } = await built('tools/cli/relay/postgres/postgres-database');
const { identityFromSeed } = await built('transport/identity');

const [WIDTH, ENVELOPES, ENVELOPE_BYTES] = [50, 4, 900];

/** @param {string} place a directory, or the URL of a database @param {number} count */
export function fillWithOutboxes(place, count) {
  return fill(place, count, 'outboxes', (owner) => {
    const proof = randomBytes(32);
    const items = Array.from({ length: ENVELOPES }, (_, at) => [at + 1, randomBytes(ENVELOPE_BYTES)]);
    const data = { shelf: outboxIdOf(owner, proof), proof, chain: 'c'.repeat(16), after: null, mark: 'e.1', items };
    return ['outbox-write', data];
  });
}

/** @param {string} place @param {number} count @param {() => object} newTarget */
export function fillWithRegistrations(place, count, newTarget) {
  const hidden = { isVisible: false, hasSeen: true, blocked: [], unheard: [] };
  return fill(place, count, 'registrations', () => ['push-register', { ...hidden, target: newTarget() }]);
}

/** @param {string} place @param {number} count @param {string} gauge @param {(owner: string) => unknown[]} requestOf */
async function fill(place, count, gauge, requestOf) {
  const pushSenderFor = () => ({
    services: [],
    serviceOf: (/** @type {string} */ url) => new URL(url).origin,
    close() {},
  });
  const database = place.startsWith('postgres') ? await PostgresDatabase.open(place) : undefined;
  const options = {
    identity: identityFromSeed(SEED),
    listen: false,
    storeForFriends: false,
    storeForAnybody: { maxBytes: 2e10 },
  };
  const where = database === undefined ? { dir: place } : { store: new MemoryLevel() };
  const { node, keeper } = await startRelayNode({ ...options, ...where }, {}, { database, pushSenderFor });
  const write = () => {
    const owner = randomBytes(32).toString('hex');
    const [mark, data] = requestOf(owner);
    return new Promise((answer) => keeper.poked('', owner, mark, encodePayload(data), answer));
  };
  for (let made = 0; made < count; made += WIDTH) await Promise.all(Array.from({ length: WIDTH }, write));
  if (keeper.gauges[gauge] !== count) throw new Error(`The relay has taken ${keeper.gauges[gauge]} ${gauge}.`);
  await node.close();
  await database?.close();
}
