/**
 * The network in which the node last started, and the journal position at which it entered that network. Logs go by the
 * app's name alone, so this position is all that keeps their rumors from the strangers of another network.
 */
import { Buffer } from '#platform';
import { primitives } from '../base/crypto/index.ts';
import type { Store } from './store.ts';

const KEY = '~network';

/** Saved as JSON. */
interface NetworkRecord {
  readonly fingerprint: string;
  readonly since: number;
}

/**
 * Call it before any app starts. The record precedes this run's rumors in the journal, so no crash leaves one without
 * it. A database without a record counts as having been in this network.
 * @param key the password's scrypt. To test a guess against its hash costs as much as against a handshake
 */
export async function enterNetwork(store: Store, network: string, key: Uint8Array = new Uint8Array(0)): Promise<void> {
  const named = JSON.stringify([network, Buffer.from(key).toString('hex')]);
  const fingerprint = primitives().sha256Hex(Buffer.from(`hearsay/1 last network\0${named}`, 'utf8'));
  const last = await readRecord(store);
  const isSame = last?.fingerprint === fingerprint;
  const record = isSame ? last : { fingerprint, since: last === undefined ? 0 : store.direct.journal.end };
  store.enteredNetwork = { fingerprint, isFirst: record.since === 0 };
  if (!isSame) store.writeMeta(KEY, new TextEncoder().encode(JSON.stringify(record)));
}

/** The rumors before this position of the journal may stem from another network. */
export async function networkStartOf(store: Store): Promise<number> {
  return (await readRecord(store))?.since ?? 0;
}

async function readRecord(store: Store): Promise<NetworkRecord | undefined> {
  const saved = await store.readMeta(KEY);
  return saved && (JSON.parse(new TextDecoder().decode(saved)) as NetworkRecord);
}
