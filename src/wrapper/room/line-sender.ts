/**
 * Sends the messages whose `audience` names a member of the room. Each goes in a poke, over a link to that member, so
 * it enters no log and passes no other node. It stays saved until it is acknowledged or reported.
 */
import { forget, poke, save, type Bowl, type Effect } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import { isPeerId, type PeerId } from '../../base/ids.ts';
import { strandedEvent, type StrandedCode } from '../../base/stranded-event.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { LINE_POKE, NOT_ACCEPTED, ROOM_WIRE } from '../../marks/reserved-paths.ts';
import { eventEffect } from '../effects/event-effects.ts';
import { PrefixedNames } from '../saved/prefixed-names.ts';
import { LineQueue, MAX_LINE_AGE_MS, RETRY_MS, type Line } from './line-queue.ts';
import { itemsOf } from './member-record.ts';
import type { Directory, RoomPort } from './room-port.ts';

/** The key and the wire of a line, by its number. */
export const LINE_NAMES: PrefixedNames<string> = new PrefixedNames(
  `${ROOM_WIRE}/line/`,
  (text) => typeof text === 'string',
);
/** The memory that a line takes beside its bytes. */
const BYTES_EACH = 512;

export class LineSender {
  readonly #port: RoomPort;
  readonly #directory: Directory;
  readonly #isStored: boolean;
  readonly #queues = new Map<PeerId, LineQueue>();
  #lastNumber: number;
  #bytes = 0;
  /** The lines that are neither acknowledged nor reported. */
  count = 0;

  constructor(port: RoomPort, directory: Directory, isStored: boolean, { random }: Bowl) {
    this.#port = port;
    this.#directory = directory;
    this.#isStored = isStored;
    // A member remembers the last number of an earlier run, which must not pass for a predecessor.
    this.#lastNumber = random.below(2 ** 32);
  }

  /** Queues the lines that the last run has left, and reports those that are too old. */
  restore(bowl: Bowl): readonly Effect[] {
    const numbers = [...bowl.saved.keys()].flatMap((key) => LINE_NAMES.subjectOf(key) ?? []).map(Number);
    return numbers
      .sort((one, other) => one - other)
      .flatMap((number) => {
        const [to, rumor, atMs] = itemsOf(bowl.saved.get(nameOf(number)));
        this.#lastNumber = number;
        const isRecent = Math.abs(bowl.now - Number(atMs)) < MAX_LINE_AGE_MS;
        if (isPeerId(to) && isBytes(rumor) && isRecent) return this.#queue(to, { number, rumor }) ?? [];
        const report = strandedEvent('member-unreached', 1, isPeerId(to) ? to : undefined);
        return [forget(nameOf(number)), eventEffect(report)];
      });
  }

  /** @throws HearsayError `HEARSAY_OVERLOADED` */
  expectRoom({ limits }: Bowl): void {
    if (this.#bytes < limits.maxQueuedBytes) return;
    const message = `${this.count} messages for members await their acknowledgements, and fill limits.maxQueuedBytes. Wait until \`status.unconfirmed\` falls.`;
    throw new HearsayError('HEARSAY_OVERLOADED', { field: 'audience', message });
  }

  send(to: PeerId, pooled: Uint8Array, bowl: Bowl): readonly Effect[] {
    hostOf(bowl).markDirty();
    this.#lastNumber += 1;
    const line = { number: this.#lastNumber, rumor: new Uint8Array(pooled) };
    this.#queue(to, line);
    const saving = this.#isStored ? [save(nameOf(line.number), [to, line.rumor, bowl.now])] : [];
    return [...saving, ...this.#reviewOne(to, bowl)];
  }

  answered(number: number, refused: string | undefined, bowl: Bowl): readonly Effect[] {
    const to = bowl.src;
    const isFinal = refused === undefined || refused === NOT_ACCEPTED;
    const line = this.#queues.get(to)?.answered(number, isFinal, this.#port.now());
    const code = refused === undefined ? undefined : 'member-refused';
    return [...this.#end(line === undefined ? [] : [line], code, to, bowl), ...this.#reviewOne(to, bowl)];
  }

  review(bowl: Bowl): readonly Effect[] {
    return [...this.#queues.keys()].flatMap((to) => this.#reviewOne(to, bowl));
  }

  /** The reports of a close. A saved line goes on at the next start. */
  giveUp(): readonly Effect[] {
    const code = this.#isStored ? 'closed' : 'member-unreached';
    return Array.from(this.#queues, ([to, { lines }]) => eventEffect(strandedEvent(code, lines.length, to)));
  }

  #queue(to: PeerId, line: Line): undefined {
    const queue = this.#queues.get(to) ?? new LineQueue(this.#port.now());
    this.#queues.set(to, queue);
    queue.add(line);
    this.#count(line, 1);
  }

  #reviewOne(to: PeerId, bowl: Bowl): readonly Effect[] {
    const queue = this.#queues.get(to);
    if (queue === undefined) return [];
    const nowMs = this.#port.now();
    const isHere = this.#directory.isHere(to) && this.#port.run.core.config.hops > 0;
    if (this.#port.isOffline()) queue.offline(nowMs);
    const isBlocked = bowl.trust?.isBlocked(to) === true;
    if (queue.isEmpty || isBlocked || queue.isOverdue(isHere, nowMs)) {
      this.#queues.delete(to);
      return this.#end(queue.lines, isBlocked ? 'blocked' : 'member-unreached', to, bowl);
    }
    const taken = isHere ? queue.take(nowMs) : [];
    // Also for lines in flight, which may wait for a member who has just come back.
    this.#directory.introduce(to);
    // No event tells the agent of an outage.
    this.#port.reviewAt(Math.min(queue.dueMs(isHere), nowMs + RETRY_MS));
    return taken.map(({ number, previous, rumor }) =>
      poke(nameOf(number), to, bowl.agent, LINE_POKE, [number, previous, rumor]),
    );
  }

  #end(lines: readonly Line[], code: StrandedCode | undefined, to: PeerId, { saved }: Bowl): readonly Effect[] {
    for (const line of lines) this.#count(line, -1);
    const report = code === undefined || lines.length === 0 ? [] : [eventEffect(strandedEvent(code, lines.length, to))];
    const keys = lines.map(({ number }) => nameOf(number)).filter((key) => saved.has(key));
    return [...keys.map((key) => forget(key)), ...report];
  }

  #count({ rumor }: Line, sign: 1 | -1): void {
    this.count += sign;
    this.#bytes += sign * (rumor.length + BYTES_EACH);
  }
}

function nameOf(number: number): string {
  return LINE_NAMES.of(String(number));
}
