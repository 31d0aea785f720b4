/**
 * Idempotency keys for a tab's actions. Two tabs can get the same action through the stash, and a page can close
 * between an action's commit and its answer. So each action saves a receipt in its own commit.
 *
 * The actions that start at once commit in order. Their ids are `<series>.<serial>`, and a series has one receipt, its
 * highest serial. So a busy tab does not push out the receipts of a frozen one. An action that passes a waiting handler
 * commits out of order, and so has a receipt of its own.
 */
import { Observable, startWith } from 'rxjs';
import { forget, save, type Agent, type Bowl, type Effect, type Effects, type Emission } from '../base/agent.ts';
import { isPromise, isStream, listOf } from '../base/effect-guards.ts';
import { traitsOf, withTraits } from '../base/traits.ts';
import { hostOf } from '../base/wrapper-host.ts';
import type { Origin } from './action-entries.ts';
import type { Intake } from './intake.ts';

/** Twice the events that wait in a tab by default (our choice). */
export const MAX_RECEIPTS = 2_000;

const RECEIPTS = '/~/tabs/receipt/';
/** A ring buffer of the receipts' ids. */
const SLOTS = '/~/tabs/slot/';
const NEXT_SLOT = '/~/tabs/next';

type Receipt = number | readonly [reply?: unknown];

/** The data of a poke that takes effect once for its id. No peer can send an instance of a class. */
export class Once {
  readonly id: string;
  readonly key: string;
  readonly serial: number | undefined;
  readonly data: unknown;
  readonly origin: Origin;
  readonly intake: Intake | undefined;

  constructor(id: string, data: unknown, origin: Origin, intake?: Intake) {
    const [key = id, serial] = id.split('.');
    this.id = id;
    this.key = key;
    this.serial = serial === undefined ? undefined : Number(serial);
    this.data = data;
    this.origin = origin;
    this.intake = intake;
  }
}

type Receipted = Pick<Once, 'key' | 'serial' | 'origin' | 'intake'>;

export function withReceipts(agent: Agent): Agent {
  const { noteCall } = traitsOf(agent);
  const onPoke: Agent['onPoke'] = (command, bowl) => {
    const { mark, data: once } = command;
    if (!(once instanceof Once)) return agent.onPoke?.(command, bowl);
    if (once.origin === 'private') return agent.onPoke?.({ mark, data: once.data }, bowl);
    const read = (key: string): Receipt | undefined => bowl.saved.get(RECEIPTS + key) as Receipt | undefined;
    const receipt = once.origin === 'prompt' ? undefined : (read(once.id) ?? read(once.key));
    if (typeof receipt === 'object') return { type: 'reply', value: receipt[0] };
    if (receipt !== undefined && receipt >= (once.serial ?? 0)) return { type: 'reply', value: undefined };
    const { id: key, origin, intake } = once;
    intake?.open();
    const receipted = hostOf(bowl).order.isPassing() ? { key, serial: undefined, origin, intake } : once;
    return withReceipt(agent.onPoke?.({ mark, data: once.data }, bowl), receipted, bowl);
  };
  return withTraits(
    { ...agent, onPoke },
    { noteCall: ({ mark, data }) => noteCall({ mark, data: data instanceof Once ? data.data : data }) },
  );
}

function withReceipt(effects: Effects, once: Receipted, bowl: Bowl): Effects {
  const completed = (emission: Emission) => (now: Bowl) => {
    const given = listOf(typeof emission === 'function' ? emission(now) : emission);
    once.intake?.close();
    return [...given, ...receiptOf(once, given, now)];
  };
  if (isPromise(effects)) return effects.then(completed);
  if (!isStream(effects)) return completed(effects)(bowl);
  return new Observable<Emission>((emissions) => effects.subscribe(emissions)).pipe(startWith(completed(undefined)));
}

function receiptOf({ key, serial, origin }: Receipted, given: readonly Effect[], { saved }: Bowl): readonly Effect[] {
  if (saved.get(RECEIPTS + key) !== undefined) return [save(RECEIPTS + key, serial)];
  const slot = Number(saved.get(NEXT_SLOT) ?? 0);
  const oldest = saved.get(`${SLOTS}${slot}`);
  const reply = given.find((effect) => effect.type === 'reply')?.value;
  // The calls of a handle resolve with an id, an address, a flag or nothing.
  const isKept = origin === 'inherited' && (typeof reply === 'string' || typeof reply === 'boolean');
  return [
    ...(typeof oldest === 'string' ? [forget(RECEIPTS + oldest)] : []),
    save(RECEIPTS + key, serial ?? (isKept ? [reply] : [])),
    save(`${SLOTS}${slot}`, key),
    save(NEXT_SLOT, (slot + 1) % MAX_RECEIPTS),
  ];
}
