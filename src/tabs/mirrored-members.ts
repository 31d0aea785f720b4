/**
 * `present` and `members$` in every tab. Each tab knows the user's newest value, since a node keeps none across its
 * starts. The tab with the node tells the others the changes of its list.
 */
import { BehaviorSubject, defer, type Observable } from 'rxjs';
import type { AgentEvent } from '../base/agent.ts';
import type { PeerId } from '../base/ids.ts';
import type { MarkCodec } from '../marks/define-marks.ts';
import { decodePayload } from '../marks/payload-cbor-codec.ts';
import type { RoomCalls } from '../node/api/app-types.ts';
import { expectPresence, withChanges } from '../node/handles/room-calls.ts';
import { fingerprintOf } from '../wrapper/intercept/fingerprint.ts';
import type { Member, Members } from '../wrapper/room/member-types.ts';
import { encodePresence } from '../wrapper/room/presence.ts';
import { newId } from './action-entries.ts';
import { isPassing } from './setback.ts';

/** A new node lists nobody at first, so the last one's members stay for this many ticks after it has connected. */
const GRACE_TICKS = 5;

interface Value {
  readonly body: Uint8Array;
  /** A hybrid logical clock, so that all tabs take the same value for the last one. */
  readonly stamp: number;
}

export interface MembersNews {
  readonly present?: Value;
  /** The changes since the news before `serial`. The first news of a `run` have all members. */
  readonly members?: {
    readonly run: string;
    readonly serial: number;
    readonly changed: readonly Member[];
    readonly gone: readonly PeerId[];
  };
  /** A tab has missed news. */
  readonly lacksMembers?: true;
}

export interface MembersPort {
  post(news: MembersNews): void;
  report(event: AgentEvent): void;
}

export class MirroredMembers {
  readonly #list = new BehaviorSubject<readonly Member[]>([]);
  readonly members$: Observable<Members> = withChanges(defer(() => (this.#expectCodec(), this.#list)));
  readonly #codec: MarkCodec | undefined;
  readonly #port: MembersPort;
  #value: Value | undefined;
  /** The app on this tab's node. */
  #running: RoomCalls | undefined;
  /** The list of the present node, as of the news `#serial` of its `#run`. */
  #live = new Map<PeerId, Member>();
  #run = '';
  /** `undefined` while this tab waits for the whole list. */
  #serial: number | undefined;
  /** The members of earlier nodes that the present one has yet to list. */
  readonly #earlier = new Set<PeerId>();
  #graceTicks = 0;

  /** @param codec `undefined` for an app without `presence` */
  constructor(codec: MarkCodec | undefined, port: MembersPort) {
    this.#codec = codec;
    this.#port = port;
  }

  async present(value: unknown): Promise<void> {
    const codec = this.#expectCodec();
    // The fraction breaks a tie between two tabs.
    const stamp = Math.max(Date.now(), this.#value?.stamp ?? 0) + 0.25 + parseInt(newId(1), 16) / 1_024;
    // A view would take its whole buffer along to each tab.
    this.#value = { body: Uint8Array.from(encodePresence(codec, value)), stamp };
    this.#port.post({ present: this.#value });
    await this.#presentHere();
  }

  /** This tab has started the app on the node. */
  started(app: RoomCalls): void {
    if (this.#codec === undefined) return;
    this.#running = app;
    void this.#presentHere();
    let isFirst = true;
    const stopped = (): void => void (this.#running === app && (this.#running = undefined));
    const next = ({ all }: Members): void => {
      const isWhole = isFirst;
      isFirst = false;
      this.#tell(all, isWhole);
    };
    app.members$.subscribe({ next, error: stopped, complete: stopped });
  }

  hear({ present, members, lacksMembers }: MembersNews): void {
    if (present !== undefined && present.stamp > (this.#value?.stamp ?? 0)) {
      this.#value = present;
      void this.#presentHere();
    }
    if (lacksMembers && this.#running !== undefined) this.#tell([...this.#live.values()], true);
    if (members === undefined || this.#running !== undefined) return;
    const { run, serial } = members;
    // The new holder may be a new tab.
    if (serial === 0 && this.#value !== undefined) this.#port.post({ present: this.#value });
    if (serial === 0 || (run === this.#run && serial - 1 === this.#serial)) return this.#apply(members);
    if (run === this.#run && this.#serial === undefined) return;
    this.#run = run;
    this.#serial = undefined;
    this.#port.post({ lacksMembers: true });
  }

  /** @param isConnecting whether the node is still making its first dials */
  tick(isConnecting: boolean): void {
    if (this.#earlier.size === 0 || isConnecting || (this.#graceTicks -= 1) > 0) return;
    this.#earlier.clear();
    this.#show([]);
  }

  end(): void {
    this.#list.complete();
  }

  #expectCodec(): MarkCodec {
    expectPresence(this.#codec !== undefined);
    return this.#codec as MarkCodec;
  }

  /** The next node gets the value if this one closes first. */
  async #presentHere(): Promise<void> {
    if (this.#running === undefined || this.#value === undefined) return;
    const decoded = decodePayload(this.#value.body);
    await this.#running.present(decoded.ok ? decoded.value : undefined).catch((error: Error) => {
      if (!isPassing(error)) this.#port.report({ name: 'failed', error });
    });
  }

  #tell(all: readonly Member[], isWhole: boolean): void {
    const ids = new Set(all.map(({ id }) => id));
    const members = {
      run: isWhole ? newId() : this.#run,
      serial: isWhole ? 0 : (this.#serial ?? 0) + 1,
      changed: isWhole ? all : all.filter((one) => this.#live.get(one.id) !== one),
      gone: isWhole ? [] : [...this.#live.keys()].filter((id) => !ids.has(id)),
    };
    this.#port.post({ members });
    this.#apply(members);
  }

  #apply({ run, serial, changed, gone }: NonNullable<MembersNews['members']>): void {
    this.#run = run;
    this.#serial = serial;
    if (serial === 0) {
      this.#live = new Map();
      this.#graceTicks = GRACE_TICKS;
      for (const { id } of this.#list.value) this.#earlier.add(id);
    }
    for (const id of gone) this.#live.delete(id);
    for (const member of changed) this.#live.set(member.id, member);
    this.#show(changed);
  }

  /** A member keeps its place, and stays the same object until its value changes. */
  #show(changed: readonly Member[]): void {
    const before = this.#list.value;
    const shown = new Map(before.map((member) => [member.id, member]));
    for (const member of changed) {
      const isSame = this.#earlier.delete(member.id) && hasSameValue(member, shown.get(member.id));
      if (!isSame) shown.set(member.id, Object.freeze(member));
    }
    const here = [...shown.values()].filter(({ id }) => this.#live.has(id) || this.#earlier.has(id));
    const all = [...here.filter(({ isMe }) => isMe), ...here.filter(({ isMe }) => !isMe)];
    if (all.length !== before.length || all.some((one, at) => one !== before[at])) this.#list.next(Object.freeze(all));
  }
}

function hasSameValue(one: Member, other: Member | undefined): boolean {
  const fingerprint = fingerprintOf(one.value);
  return other !== undefined && fingerprint !== undefined && fingerprint === fingerprintOf(other.value);
}
