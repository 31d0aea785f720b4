/**
 * The disk format of rumors that are held for proxy passing. Only with `passWaitMs` does an entry reveal whether this
 * node is the author.
 */
import type { Bowl } from '../../base/agent.ts';
import { isPeerId } from '../../base/ids.ts';
import type { Walk } from '../core/held-rumors.ts';
import type { GossipEffect } from '../core/inputs-and-effects.ts';
import type { RestoredRumor } from '../core/rumor-holder.ts';
import { bytesOf, readBody, type Body, type Codecs } from '../rumor/decode-body.ts';
import { KNOWN_KINDS, parsePassed, passedRumor } from '../../marks/rumor-format.ts';
import { HELD_KEYS } from './reserved-names.ts';

export function heldValue({
  hops,
  successor,
  deadlineMs,
  delivered,
  body,
  walk,
}: Extract<GossipEffect<Body>, { type: 'SaveHeld' }>): unknown {
  const value = { rumor: passedRumor(bytesOf(body), hops), successor: successor ?? null, deadlineMs, delivered };
  return walk === undefined ? value : { ...value, walk: { ...walk, mailedMs: walk.mailedMs ?? null } };
}

/** The held rumors, and the keys of entries that are damaged or invalid for this code. */
export function readHeld(
  codecs: Codecs,
  { saved, limits, agent }: Pick<Bowl, 'saved' | 'limits' | 'agent'>,
): { readonly entries: readonly RestoredRumor<Body>[]; readonly unreadable: readonly string[] } {
  const entries: RestoredRumor<Body>[] = [];
  const unreadable: string[] = [];
  for (const key of saved.keys()) {
    const id = HELD_KEYS.subjectOf(key);
    if (id === undefined) continue;
    const entry = readEntry(codecs, saved.get(key), limits.maxPayloadBytes, agent);
    if (entry === undefined) unreadable.push(key);
    else entries.push({ id, ...entry });
  }
  return { entries, unreadable };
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
