/**
 * An agent with the settings of a running `hearsay up`, which the local user and the peers named by `--admin` can
 * change. The settings are not saved.
 */
import { fact, leave, refuse, rest, wait, watch, type Agent, type Effect } from '../../../base/agent.ts';
import { expect } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { GOSSIP_CONFIG_MARK } from '../../../marks/reserved-paths.ts';
import { MAX_MEMBERS } from './member-links.ts';
import { SETTINGS_PATH } from '../../../extensions/control/remote-config.ts';

export interface UpSettings {
  /** Seconds between the random test messages that `hearsay up` publishes; 0 for none. */
  readonly period: number;
  /** `true` acts as `--update`, and `all` as `--update-all`. */
  readonly update: boolean | 'all';
  /** Addresses to keep links to, besides those of `--connect`. */
  readonly connect: readonly string[];
}

/** The longest period: one day. Node's timers overflow after 24 days. */
export const MAX_PERIOD_S = 86_400;
/** The most addresses in `connect` (our choice: more than anybody types). */
const MAX_ADDRESSES = 32;

/** Peer exchange for `--update-all`. */
export interface PeerLists {
  linked(): readonly PeerId[];
  /** The address records that any peer may learn from this node. */
  shared(): readonly Uint8Array[];
  received(record: Uint8Array): void;
}

const PEERS_PATH = '/peers';
/** The interval of peer exchange: p2pgossip's default period. */
const POLL_MS = 5_000;

/**
 * The agent accepts the same config poke and watch as a topic's agent.
 * @param apply applies new settings, or throws and changes nothing
 */
export function settingsAgent(first: UpSettings, apply: (next: UpSettings) => Promise<void>, peers: PeerLists): Agent {
  let settings = first;
  const askIn = (ms: number): Effect => (settings.update === 'all' ? wait(PEERS_PATH, ms) : rest(PEERS_PATH));
  return {
    onInit: () => askIn(POLL_MS / 5),
    onLoad: () => askIn(POLL_MS / 5),
    onWake: (_wire, { agent }) => [
      askIn(POLL_MS),
      ...(settings.update === 'all' ? peers.linked() : []).map((peer) => watch(PEERS_PATH, peer, agent, PEERS_PATH)),
    ],
    onAgent(wire, sign, { src, agent }) {
      if (sign.type === 'watch-ack' && sign.refused === undefined) return undefined;
      const records: readonly unknown[] = sign.type === 'fact' && Array.isArray(sign.data) ? sign.data : [];
      for (const record of records.slice(0, MAX_MEMBERS)) if (isBytes(record)) peers.received(record);
      return leave(wire, src, agent);
    },
    open: { pokes: [GOSSIP_CONFIG_MARK], paths: [SETTINGS_PATH, PEERS_PATH] },
    async onPoke({ data }, { admin, src, our }) {
      if (!admin) return refuse('forbidden');
      try {
        const next = checked({ ...settings, ...(data as object) });
        await apply(next);
        settings = next;
        return askIn(0);
      } catch (error) {
        if (src === our) throw error;
        return refuse('bad-config');
      }
    },
    onWatch(path, { admin }) {
      if (path === PEERS_PATH) return fact([], 'peers', peers.shared().slice(0, MAX_MEMBERS));
      return admin ? fact([], 'config', settings) : refuse('forbidden');
    },
    onPeek: () => settings,
  };
}

function checked({ period, update, connect, ...rest }: Readonly<Record<string, unknown>>): UpSettings {
  const [unknown] = Object.keys(rest);
  expect(unknown === undefined, 'field', 'to be period, update or connect', unknown);
  const isPeriod = typeof period === 'number' && period >= 0 && period <= MAX_PERIOD_S;
  expect(isPeriod, 'period', `to be from 0 to ${MAX_PERIOD_S} seconds`, period);
  expect(typeof update === 'boolean' || update === 'all', 'update', 'to be true, false or all', update);
  const isList = Array.isArray(connect) && connect.every((one) => typeof one === 'string');
  expect(isList && connect.length <= MAX_ADDRESSES, 'connect', `to be at most ${MAX_ADDRESSES} addresses`, connect);
  return { period, update, connect };
}
