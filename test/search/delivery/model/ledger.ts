/** What users have done and seen. The model knows no journal, envelope, cursor or tombstone. */
import assert from 'node:assert';
import type { History, Person } from '../history.ts';
import { Phone, type List } from './phone.ts';

export type PromiseName =
  | ('arrives' | 'closing' | 'no-needless-loss' | 'audience' | 'once' | 'no-echo' | 'order' | 'refused-stays')
  | ('same-data' | 'synced' | 'hidden')
  | ('no-stale' | 'stays-withdrawn' | 'can-withdraw' | 'choice-holds')
  | ('accounted' | 'adds-up' | 'closes' | 'says-why' | 'explains' | 'prints' | 'streams' | 'confirmed')
  | ('links' | 'rests' | 'call-works' | 'no-crash');

export interface Violation {
  readonly promise: PromiseName;
  readonly text: string;
}

interface Draft {
  readonly kind: 'line' | 'item' | 'withdrawal' | 'reply' | 'entry' | 'public';
  readonly mark: string;
  readonly key?: string;
  readonly about?: Message;
  /** The padding of a line, a call or a topic's message. */
  readonly bytes?: number | undefined;
  /** Its first hop needs the label. */
  readonly isForFamily?: boolean;
  /** Its device had a wrong clock. */
  readonly isMisdated?: boolean;
  /** Its version of the app signs no item. */
  readonly isUnsigned?: boolean;
  /** The only friend whom its audience names. */
  readonly onlyFor?: Person | undefined;
  /** The people for whom a line with an audience was written. Not even its author's other devices get it. */
  readonly readers?: readonly Person[];
  /** It has one hop. */
  readonly isForFriends?: boolean;
  /** Its author's `outgoing` drops it, or gives it no hops. */
  readonly isLocal?: boolean;
  /** Set if an agent's timer has made it: whether the event that saves it has also published it. */
  readonly isTimed?: boolean;
  /** The changes of trust that its author had called, and that had not resolved. */
  readonly behind?: readonly Choice[];
}

export interface Message extends Draft {
  readonly number: number;
  readonly name: string;
  readonly by: Phone;
  readonly tick: number;
  readonly atMs: number;
  /** The versions that its device had written or shown. Others are concurrent, and either may win. */
  readonly replaces: ReadonlySet<Message>;
  /** When each device first had it, in its app or on its disk. */
  readonly holders: Map<Phone, number>;
  /** A call that a fault has cut off stays `open`, and may or may not take effect. */
  state: 'open' | 'saved' | 'refused';
  /** In the core: when it entered the log, which is at its call unless it had to wait. */
  leftAt?: number | undefined;
  /** When its readers were decided, if that was earlier. */
  fixedAt?: number | undefined;
  /** Its call has resolved, perhaps as it entered `outgoing`. */
  isAccepted?: true;
  /**
   * The friends whom its author barred right after it, or admitted right before it, while nothing failed. Each has a
   * tick at which the policy was that of the line's place in the program.
   */
  orderedFor?: ReadonlyMap<Phone, number>;
  /** A line that has reached its author's log, perhaps after `published$` had ended. */
  isWritten?: true;
  /** Its author has blocked this reader, who lacked it, and the relay has had the time to learn that. */
  takenBackFrom?: { readonly reader: Phone; readonly tick: number };
  /** Under `pass`: those to whom it was passed so far, and the first device that has sent it in any other way. */
  proxies?: (Phone | undefined)[];
  publisher?: Phone;
  /** Of an item or a reply, once a device has listed it. */
  address?: string;
  /** A withdrawal after all devices have caught up. */
  isLast?: true;
  /** An entry that has left its author's store, with an event that has its text. */
  isHandedBack?: true;
}

export const itemOf = (message: Message): Message => (message.about ? itemOf(message.about) : message);

/** A user puts somebody on a list, or takes them off it. */
export interface Choice {
  readonly by: Phone;
  readonly list: List;
  readonly whom: Person;
  readonly isOn: boolean;
  readonly tick: number;
  isSaved: boolean;
}

interface Arrival {
  readonly reader: Phone;
  readonly message: Message;
  readonly tick: number;
  /** The neighbour that a handler has named. */
  readonly src?: Phone;
}

interface Port {
  nowMs(): number;
  log(...parts: readonly unknown[]): void;
}

export class Ledger {
  readonly settings: History['settings'];
  readonly port: Port;
  readonly phones: Phone[] = [];
  readonly messages: Message[] = [];
  readonly choices: Choice[] = [];
  /** The arrivals whose audience is not checked yet. */
  readonly arrivals: Arrival[] = [];
  /** Checks that wait for the end of the step. */
  readonly afterStep: (() => unknown)[] = [];
  /** The name of the excuse for each lapse, and by its text for each duty that was late. */
  readonly excused = new Map<string, string>();
  violation: Violation | undefined;
  /** The tick of the first step. */
  beganAt = 0;
  relayChangedAt = 0;
  /** When a relay returned to a copy of its disk. */
  readonly relayRollbacks: number[] = [];
  #ticks = 0;

  constructor(settings: History['settings'], port: Port) {
    this.settings = settings;
    this.port = port;
  }

  get living(): readonly Phone[] {
    return this.phones.filter(({ isLost }) => !isLost);
  }

  tick(): number {
    this.#ticks += 1;
    return this.#ticks;
  }

  broke(promise: PromiseName, text: string): void {
    this.port.log('BROKEN', promise, text);
    this.violation ??= { promise, text };
  }

  phonesOf(person: Person): readonly Phone[] {
    return this.phones.filter((phone) => phone.person === person);
  }

  addPhone(person: Person): Phone {
    const phone = new Phone(person, `${person}${this.phonesOf(person).length + 1}`, this.tick());
    this.phones.push(phone);
    return phone;
  }

  message(number: number): Message {
    const message = this.messages[number];
    assert(message, `Nobody has written message ${number}.`);
    return message;
  }

  /** The publications and withdrawals of an item. */
  versions(key: string | undefined): readonly Message[] {
    return key === undefined ? [] : this.messages.filter((one) => one.key === key && one.state !== 'refused');
  }

  /** The saved versions that were made in place of this one. */
  successors(version: Message): readonly Message[] {
    return this.versions(version.key).filter(({ state, replaces }) => state === 'saved' && replaces.has(version));
  }

  write(by: Phone, draft: Draft): Message {
    const { kind, key, about } = draft;
    const number = this.messages.length;
    const tick = this.tick();
    const isOwn = (one: Message): boolean => one.by === by && one.state === 'saved' && one.tick > by.rolledBackAt;
    const known = this.versions(key).filter((one) => isOwn(one) || by.screen.items.includes(one));
    const name = `${kind} ${number} of ${by.name}${key ? ` (${key})` : ''}${about ? ` about ${about.number}` : ''}`;
    const replaces = new Set(known.flatMap((one) => [one, ...one.replaces]));
    const holders = new Map([[by, tick]]);
    this.messages.push({ ...draft, number, name, by, tick, atMs: this.port.nowMs(), replaces, holders, state: 'open' });
    this.port.log(by.name, 'writes', name);
    return this.message(number);
  }

  /** Its call has resolved, or `published$` has shown it. */
  left(message: Message): void {
    message.state = 'saved';
    message.leftAt ??= this.tick();
  }

  choose(by: Phone, list: List, whom: Person, isOn: boolean): Choice {
    const choice = { by, list, whom, isOn, tick: this.tick(), isSaved: false };
    this.port.log(by.name, isOn ? 'adds' : 'removes', whom, list);
    this.choices.push(choice);
    return choice;
  }

  holds(reader: Phone, message: Message): void {
    if (message.holders.has(reader)) return;
    const tick = this.tick();
    this.port.log(reader.name, 'has', message.name);
    message.holders.set(reader, tick);
    this.arrivals.push({ reader, message, tick });
  }

  ended(reader: Phone, key: string, reason: string): void {
    const last = this.versions(key).at(-1);
    this.port.log(reader.name, 'sees', key, reason);
    if (reason === 'evicted') reader.evicted.add(key);
    if (
      reason === 'withdrawn' &&
      last?.kind === 'withdrawal' &&
      this.versions(key).filter(({ kind }) => kind === 'withdrawal').length === 1
    )
      last.holders.set(reader, this.tick());
  }

  relayChanged(): void {
    this.relayChangedAt = this.tick();
  }
}
