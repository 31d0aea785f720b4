/** A replica on a log in memory, without a node. It replays from checkpoints, as the call log does. */
import type { AgentEvent } from '../../../../src/base/agent.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import type { Form, Replica } from '../../../../src/extensions/replicas/layer/replica.ts';
import type { LogCall } from '../../../../src/base/unsaved.ts';
import type { CallContext, StoredCall } from '../../../../src/extensions/replicas/object/layer.ts';
import { decodeState, encodeState } from '../../../../src/extensions/replicas/object/snapshot-codec.ts';

export interface Logged {
  readonly call: LogCall;
  readonly count: number;
  readonly by: string;
}

export class Disk {
  log: Logged[] = [];
  readonly values = new Map<string, unknown>();
  checkpoint: { readonly calls: Logged[]; readonly version: unknown; readonly state: Uint8Array } | undefined;
  isNew = true;
}

let ids = 0;

export class OfflineDevice {
  readonly events: AgentEvent[] = [];
  readonly name: string;
  readonly disk: Disk;
  readonly replica: Replica;
  /** The calls that the last replay read. */
  replayed = 0;
  nowMs = 0;
  /** Ends a slice of long work. */
  pause = (): Promise<void> => Promise.resolve();
  onEvent = (): void => undefined;
  readonly #unlogged: (readonly [readonly LogCall[], (error?: Error) => void])[] = [];
  readonly #form: Form;
  readonly #clock: number;

  constructor(name: string, form: Form, disk = new Disk(), clock = 0) {
    [this.name, this.disk, this.#form, this.#clock] = [name, disk, form, clock];
    const told = new Set<string>();
    this.replica = form.open({
      maxTextBytes: 65_000,
      me: () => name as PeerId,
      audience: () => name,
      newId: () => `id${(ids += 1)}`,
      noticed: () => undefined,
      hasUnconfirmed: () => true,
      now: () => this.nowMs,
      act: (action) => {
        this.replica.update();
        return [action(), this.save()][0] as boolean;
      },
      saved: async () => undefined,
      storedCalls: () => this.#stored(),
      hasLog: true,
      calls: () => disk.log.map((logged) => [logged.call[1], this.#contextOf(logged)]),
      pause: () => this.pause(),
      tellTabs: () => undefined,
      cache: (key, value) => void disk.values.set(key, value),
      isOwn: () => false,
      expectRoom: () => undefined,
      releasing: () => undefined,
      send: (calls, done) => void this.#unlogged.push([calls, done]),
      refuse: (event) => void this.events.push({ name: 'call-rejected', ...event }),
      report: (event, key) => {
        if (key !== undefined && told.has(event.name + key)) return;
        told.add(event.name + key);
        this.events.push(event);
        this.onEvent();
      },
      schedule: () => undefined,
      read: (key) => disk.values.get(key),
      write: (key, value) => void disk.values.set(key, value),
      writeTelling: (key, value) => void disk.values.set(key, value),
    });
    if (disk.isNew) this.#log(this.replica.adopt());
    disk.isNew = false;
    this.#replay();
    this.replica.check?.();
    this.replica.attach(new Set());
    this.save();
  }

  /** Logs the pending changes, or refuses them. */
  save(error?: Error): this {
    this.replica.update();
    for (const [calls, done] of this.#unlogged.splice(0)) {
      if (error === undefined) this.#log(calls);
      done(error);
    }
    return this.take([]);
  }

  /** @param mayHold lets own edits wait, as within an interval */
  take(calls: readonly Logged[], mayHold = false): this {
    this.disk.log = [...new Set([...this.disk.log, ...calls])].sort(
      (a, b) => a.count - b.count || (a.by < b.by ? -1 : 1),
    );
    this.#replay();
    this.replica.update(mayHold);
    return this;
  }

  /** Waits for the rebuild after a change of an earlier version. */
  async rebuilt(): Promise<this> {
    do {
      await new Promise(setImmediate);
      this.replica.update();
    } while (this.replica.log.isBehind);
    return this;
  }

  checkpoint(): this {
    this.disk.checkpoint = {
      calls: [...this.disk.log],
      version: this.#form.version,
      state: encodeState(this.replica.save()),
    };
    return this;
  }

  told(name: string): AgentEvent[] {
    return this.events.filter((event) => event.name === name);
  }

  async *#stored(): AsyncGenerator<StoredCall> {
    for (const logged of this.save().disk.log) yield [logged.call[1], this.#contextOf(logged)];
  }

  #contextOf({ count, by }: Logged): CallContext {
    return { id: by + count, count, by: by as PeerId, isMine: by === this.name };
  }

  #log(calls: readonly LogCall[]): void {
    const { log } = this.disk;
    for (const call of calls)
      log.push({ call, by: this.name, count: Math.max(this.#clock, log.at(-1)?.count ?? 0) + 1 });
  }

  #replay(): void {
    const { log, checkpoint } = this.disk;
    const fits = checkpoint?.version === this.#form.version && checkpoint?.calls.every((call, at) => call === log[at]);
    const from = fits === true && this.replica.accepts(decodeState(checkpoint!.state)) ? checkpoint : undefined;
    this.replica.rewind(from && decodeState(from.state));
    const rest = log.slice(from?.calls.length);
    for (const logged of rest) this.replica.append(...logged.call, this.#contextOf(logged));
    this.replayed = rest.length;
    this.replica.log.settle();
  }
}

export function exchange(...all: OfflineDevice[]): void {
  const calls = all.flatMap((one) => one.save().disk.log);
  for (const one of all) one.take(calls);
}
