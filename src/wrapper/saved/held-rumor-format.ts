/**
 * The disk format of rumors that are held for proxy passing. Only with `passWaitMs` does an entry reveal whether this
 * node is the author.
 */
import type { Bowl } from '../../base/agent.ts';
import { isPeerId } from '../../base/ids.ts';
import { hostOf, type WrapperHost } from '../../base/wrapper-host.ts';
import type { Walk } from '../core/held-rumors.ts';
import type { GossipEffect } from '../core/inputs-and-effects.ts';
import type { RestoredRumor } from '../core/rumor-holder.ts';
import { bytesOf, readBody, type Body, type Codecs } from '../rumor/decode-body.ts';
import { KNOWN_KINDS, parsePassed, passedRumor } from '../../marks/rumor-format.ts';
import { HELD_KEYS } from './reserved-names.ts';

export function heldValue(
  { hops, successor, deadlineMs, delivered, body, walk }: Extract<GossipEffect<Body>, { type: 'SaveHeld' }>,
  bowl: Bowl,
): unknown {
  const network = hostOf(bowl).enteredNetwork?.fingerprint ?? null;
  const rumor = passedRumor(bytesOf(body), hops);
  const value = { rumor, successor: successor ?? null, deadlineMs, delivered, network };
  return walk === undefined ? value : { ...value, walk: { ...walk, mailedMs: walk.mailedMs ?? null } };
}

/** The held rumors, and the keys of entries that are damaged or invalid for this code. */
export function readHeld(
  codecs: Codecs,
  bowl: Pick<Bowl, 'saved' | 'limits' | 'agent'>,
): { readonly entries: readonly RestoredRumor<Body>[]; readonly unreadable: readonly string[] } {
  const { saved, limits, agent } = bowl;
  const entries: RestoredRumor<Body>[] = [];
  const unreadable: string[] = [];
  for (const key of saved.keys()) {
    const id = HELD_KEYS.subjectOf(key);
    if (id === undefined) continue;
    const value = saved.get(key);
    const entry = readEntry(codecs, value, limits.maxPayloadBytes, agent);
    if (entry === undefined) unreadable.push(key);
    else entries.push({ id, ...entry, isForeign: isForeign(value, entry.body, hostOf(bowl)) });
  }
  return { entries, unreadable };
}

/**
 * Up to 0.12, an entry names no network. Items and the calls of an object belong to the app's state, which it
 * offers in any network, and would then offer without a proxy.
 */
function isForeign(value: unknown, { shown }: Body, { enteredNetwork, traits }: WrapperHost): boolean {
  if (enteredNetwork === undefined || shown.carried !== undefined || traits.wrapped !== undefined) return false;
  const { network } = value as { readonly network?: unknown };
  return network === undefined ? !enteredNetwork.isFirst : network !== enteredNetwork.fingerprint;
}

function readEntry(
  codecs: Codecs,
  value: unknown,
  maxPayloadBytes: number,
  agent: string,
): Omit<RestoredRumor<Body>, 'id'> | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const { rumor: data, successor, deadlineMs, delivered, walk } = value as Readonly<Record<string, unknown>>;
  const passed = parsePassed(data, maxPayloadBytes);
  if (
    typeof passed === 'string' ||
    !KNOWN_KINDS.includes(passed.rumor.kind) ||
    typeof deadlineMs !== 'number' ||
    !(successor === null || isPeerId(successor))
  )
    return undefined;
  const { hops, rumor } = passed;
  const { verdict, shown } = readBody(codecs, rumor, agent);
  if (verdict.type === 'invalid') return undefined;
  const { bytes } = rumor;
  return {
    body: { shown, bytes },
    bytes: bytes.length,
    deadlineMs,
    hops,
    successor: successor ?? undefined,
    delivered: delivered === true,
    ...walkIn(walk),
  };
}

function walkIn(value: unknown): { readonly walk: Walk } | undefined {
  const { from, tried, isToPass, untilMs, mailedMs } = Object(value) as Readonly<Record<string, unknown>>;
  if (!isPeerId(from) || !Array.isArray(tried) || typeof untilMs !== 'number') return undefined;
  const walk = { from, tried: tried.filter(isPeerId), isToPass: isToPass !== false, untilMs };
  return { walk: typeof mailedMs === 'number' ? { ...walk, mailedMs } : walk };
}
