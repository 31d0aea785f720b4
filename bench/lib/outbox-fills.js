/** Fills a relay's store with the outboxes of other users, by the requests that they would make. */
import { randomBytes } from 'node:crypto';
import { MemoryLevel } from 'memory-level';
import { built } from './built.js';
import { SEED } from './relay-user.js';

const { outboxIdOf } = await built('keepers/outbox-wire');
const { encodePayload } = await built('marks/payload-cbor-codec');
const { startRelayNode } = await built('node/relay-node');
const { PostgresDatabase } = await built('tools/cli/relay/postgres/postgres-database');
const { identityFromSeed } = await built('transport/identity');

const [WIDTH, ENVELOPES, ENVELOPE_BYTES] = [50, 4, 900];

/** @param {string} place a directory, or the URL of a database @param {number} count */
export async function fillWithOutboxes(place, count) {
  const database = place.startsWith('postgres') ? await PostgresDatabase.open(place) : undefined;
  const options = { identity: identityFromSeed(SEED), listen: false, keep: false, storeForAnybody: { maxBytes: 2e10 } };
  const where = database === undefined ? { dir: place } : { store: new MemoryLevel() };
  const { node, keeper } = await startRelayNode({ ...options, ...where }, {}, { database });
  const write = () => {
    const [owner, proof] = [randomBytes(32).toString('hex'), randomBytes(32)];
    const items = Array.from({ length: ENVELOPES }, (_, at) => [at + 1, randomBytes(ENVELOPE_BYTES)]);
    const data = { shelf: outboxIdOf(owner, proof), proof, chain: 'c'.repeat(16), after: null, mark: 'e.1', items };
    return new Promise((answer) => keeper.poked('', owner, 'outbox-write', encodePayload(data), answer));
  };
  for (let made = 0; made < count; made += WIDTH) await Promise.all(Array.from({ length: WIDTH }, write));
  if (keeper.gauges.outboxes !== count) throw new Error(`The relay has taken ${keeper.gauges.outboxes} outboxes.`);
  await node.close();
  await database?.close();
}
