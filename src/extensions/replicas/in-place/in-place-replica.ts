/** Replaces an object's shared methods by ones that run at once, and log the call afterwards. */
import { expect } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { utf8Length } from '../../../marks/name-validation.ts';
import { ChangeLog, link, ORIGIN, type Entry } from '../layer/change-log.ts';
import { filesOfArguments } from '../layer/named-files.ts';
import { publicError, type Replica, type ReplicaPort } from '../layer/replica.ts';
import type { LogCall } from '../../../base/unsaved.ts';
import { encode, hash, kindOf, membersOf, need } from '../layer/values.ts';
import { GeneratedValues } from '../object/generated-values.ts';
import type { CallContext } from '../object/layer.ts';
import { errorOf } from '../../../wrapper/effects/event-effects.ts';
import type { SnapshotOptions } from '../object/options.ts';
import { expectSync, ObjectFollower, type ObjectCall, type ObjectSnapshot } from './object-follower.ts';
import type { Replacement } from '../../../wrapper/replace-method.ts';
import { argumentsIn, argumentsText, type CallData, type SharedMethod } from './shared-method.ts';

/** A digest reads the whole state, so a replay compares only those of its last calls. */
const DIGESTS_PER_REPLAY = 16;

/** The options of `withGossip` that say how an object under `inPlace` is rebuilt and checked. @beta */
export interface InPlaceRules<By extends boolean = boolean, State = unknown> {
  /**
   * Returns the object to its state before any call, as in
   * [`ObjectRules`](../../../../docs/extensions/classes/reference.md#objectrules), and is synchronous.
   */
  readonly reset: () => unknown;
  /**
   * [`SnapshotOptions`](../../../../docs/extensions/classes/reference.md#snapshotoptions), which keep starts and
   * replays short. They are synchronous.
   */
  readonly snapshot?: SnapshotOptions<State> | undefined;
  /**
   * Returns the calls that rebuild [earlier data](../../../../docs/extensions/classes/reference.md#earlier-data), as an
   * iterable of `[method, ...arguments]`.
   */
  readonly adopt?: (() => Iterable<readonly unknown[]>) | undefined;
  /**
   * `'discard'`, in place of `adopt`, lets the first `reset` erase the object's earlier data. One of the two is
   * required.
   */
  readonly existing?: 'discard' | undefined;
  /**
   * Finds methods that are not deterministic. It returns the state as JSON data, Maps and Sets. Each call then carries
   * a hash of that state, and hearsay replays each method's first call after a start. If the same calls lead to a
   * different state, the app gets `diverged`. Excludes `pass`.
   */
  readonly digest?: (() => unknown) | undefined;
  /**
   * With `true`, each method gets [its caller](../../../../docs/extensions/classes/reference.md#objectrules) after its
   * declared arguments. Excludes `pass`.
   * @defaultValue `false`
   */
  readonly by?: By | undefined;
}

interface Call extends ObjectCall, CallData {
  readonly method: SharedMethod;
  readonly by: PeerId | undefined;
  readonly isMine: boolean;
}

interface Snapshot extends ObjectSnapshot {
  readonly session: string;
  /** Whether its failed calls have failed at two starts. A failure may have had a passing cause. */
  readonly isConfirmed: boolean;
}

export class InPlaceReplica implements Replica<Snapshot> {
  readonly log: ChangeLog<Call> = new ChangeLog();
  readonly #object: object;
  readonly #methods: ReadonlyMap<string, SharedMethod>;
  readonly #rules: InPlaceRules;
  readonly #port: ReplicaPort;
  readonly #follower: ObjectFollower<Call>;
  readonly #generated: GeneratedValues;
  readonly #session: string;
  readonly #replaced = new Map<SharedMethod, Replacement>();
  /** The failures of earlier sessions' checkpoints. */
  readonly #failedBefore = new Set(['']);
  readonly #tried = new Set<SharedMethod>();
  readonly #warned = new Set<SharedMethod>();
  #isTrialDue = false;
  /** The calls made during `node.run`. `undefined` after it. */
  #early: Call[] | undefined = [];
  /** Above 0, a call runs the original and is not shared: inside the app's own code, and after the close. */
  #depth = 0;

  /** @param methods by mark, and by the name under which `methods` without `inPlace` logs them */
  constructor(object: object, methods: ReadonlyMap<string, SharedMethod>, rules: InPlaceRules, port: ReplicaPort) {
    [this.#object, this.#methods, this.#rules, this.#port] = [object, methods, rules, port];
    this.#session = port.newId();
    this.#follower = new ObjectFollower<Call>({
      reset: rules.reset,
      snapshot: rules.snapshot,
      invoke: (call) => this.#invoke(call),
      applied: (entry, later) => later < DIGESTS_PER_REPLAY && this.#compare(entry),
      failed: (call, thrown) => this.#failed(call, thrown),
      report: (event, key) => port.report(event, key),
    });
    const all = [...new Set(methods.values())];
    const schemas = new Map(
      all.flatMap(({ name, schemas }) => schemas.map((one, at) => [`${name}[${at}]`, one] as const)),
    );
    this.#generated = new GeneratedValues({ schemas }, (value) => encode(value, true));
    for (const method of all)
      this.#replaced.set(
        method,
        method.replace((...given) => this.#call(method, given)),
      );
  }

  get earlyCalls(): readonly LogCall[] {
    return (this.#early ?? []).map(({ method, id, args }) => [method.mark, { id, args }]);
  }

  adopt(): readonly LogCall[] {
    if (this.#rules.adopt === undefined) return [];
    const rule = 'to return a list of [method, ...arguments], as `methods` declares them';
    const calls = this.inside(this.#rules.adopt);
    expect(Symbol.iterator in Object(calls), 'adopt', rule, typeof calls);
    this.#early = []; // Their effects are among the adopted data.
    return Array.from(calls, (call): LogCall => {
      const method = Array.isArray(call) ? this.#methods.get(call[0] as string) : undefined;
      expect(method !== undefined && call.length <= method.schemas.length + 1, 'adopt', rule, call?.[0]);
      const { id, args } = this.#ownCall(method, call.slice(1));
      return [method.mark, { id, args }];
    });
  }

  append(mark: string, data: unknown, { id, by, isMine, isAtomic }: CallContext): void {
    const method = this.#methods.get(mark)!;
    const isInPlace = mark === method.mark;
    const call = this.#callOf(method, isInPlace ? (data as CallData) : { id, args: argumentsText([data]) }, by);
    this.log.append({ ...call, isAtomic: isInPlace || isAtomic === true, isMine: isMine || this.#port.isOwn(call.id) });
  }

  rewind(snapshot?: Snapshot): void {
    this.log.rewind(snapshot ? { history: snapshot.history, snapshot } : ORIGIN);
  }

  save(): Snapshot {
    // The live object may have changes that no call made, which a checkpoint would keep for good.
    this.#follower.invalidate();
    this.#follow(this.log.staged);
    const saved = this.inside(() => this.#follower.save());
    return { ...saved, session: this.#session, isConfirmed: this.#failedBefore.has(saved.failures) };
  }

  accepts(snapshot: Snapshot): boolean {
    if (snapshot.session === this.#session) return true;
    this.#failedBefore.add(snapshot.failures);
    return snapshot.isConfirmed && (this.#early === undefined || this.inside(() => this.#follower.canLoad(snapshot)));
  }

  attach(done: ReadonlySet<string>): void {
    this.#follow(this.log.tip);
    for (const call of this.#early!) if (!done.has(call.id)) this.#publish(call);
    this.#early = undefined;
  }

  changeOf([call]: readonly LogCall[]): Call | undefined {
    const method = this.#methods.get(call![0]);
    return method && this.#callOf(method, Object(call![1]) as CallData, this.#port.me());
  }

  handBack(changes: readonly (readonly LogCall[])[], reason: 'revoked' | 'adopted' = 'revoked'): void {
    for (const { method, args } of changes.flatMap((calls) => this.changeOf(calls) ?? []))
      this.#port.report({ name: 'call-rejected', reason, method: method.name, args: argumentsIn(args) });
  }

  update(): void {
    // Replaying each method's first call exposes most methods that are not deterministic, without any peer.
    if (this.#isTrialDue) this.#follower.invalidate();
    this.#isTrialDue = false;
    this.#follow(this.log.tip);
  }

  detach(): void {
    this.#depth = Infinity;
    for (const { restore } of this.#replaced.values()) restore();
  }

  inside<T>(run: () => T): T {
    this.#depth += 1;
    try {
      return run();
    } finally {
      this.#depth -= 1;
    }
  }

  #call(method: SharedMethod, given: unknown[]): unknown {
    if (this.#depth > 0) return this.#replaced.get(method)!.original.apply(this.#object, given);
    this.#port.expectRoom();
    const call = this.#ownCall(method, given);
    if (this.#early === undefined) return this.inside(() => this.#run(call));
    this.#follower.invalidate();
    const result = this.inside(() => this.#invoke(call));
    this.#early.push(call);
    return result;
  }

  #run(call: Call): unknown {
    const [follower, { tip }] = [this.#follower, this.log];
    const { history } = link(tip, call);
    follower.follow(tip);
    try {
      const result = this.#invoke(call);
      this.#publish(this.#rules.digest ? { ...call, digest: [history, this.#digest()] } : call);
      follower.advance(history);
      this.#isTrialDue ||= this.#rules.digest !== undefined && !this.#tried.has(call.method);
      this.#tried.add(call.method);
      return result;
    } catch (error) {
      follower.rebuild(tip);
      throw error;
    }
  }

  #publish(call: Call): void {
    const { method, id, args, digest } = call;
    this.log.propose(call);
    this.#port.schedule();
    this.#port.send([[method.mark, { id, args, ...(digest && { digest }), ...filesOfArguments(args) }]], (error) => {
      if (error === undefined) return;
      this.log.withdraw(call);
      this.#port.refuse({ reason: 'not-saved', method: method.name, args: argumentsIn(args), error });
    });
  }

  #ownCall(method: SharedMethod, given: readonly unknown[]): Call {
    const [port, { name, schemas }] = [this.#port, method];
    if (given.slice(schemas.length).some((one) => one !== undefined) && !this.#warned.has(method)) {
      this.#warned.add(method);
      const reason = `\`${name}\` got more arguments than \`methods\` declares, and ran without them. Declare all with \`args\`.`;
      port.report({ name: 'argument-dropped', method: name, reason });
    }
    try {
      const args = method.encode(schemas.map((_, at) => this.#generated.pin(`${name}[${at}]`, given[at])));
      for (const event of this.#generated.events()) port.report({ ...event, method: name });
      need(utf8Length(args) <= port.maxTextBytes, 'The arguments exceed `limits.maxPayloadBytes`.', 'too-large');
      return this.#callOf(method, { id: port.newId(), args }, port.me());
    } catch (error) {
      throw publicError(error, name);
    }
  }

  #callOf(method: SharedMethod, { id, args, digest }: CallData, by: PeerId | undefined): Call {
    const text = JSON.stringify([method.name, this.#rules.by === true ? by : null]) + args;
    return { id, args, text, method, by, isAtomic: true, isMine: true, ...(digest && { digest }) };
  }

  #follow(end: Entry<Call>): void {
    if (this.#depth < Infinity) this.inside(() => this.#follower.follow(end));
  }

  #invoke({ method, args, by }: Call): unknown {
    const given = method.decode(args);
    if (this.#rules.by === true) given[method.schemas.length] = by;
    return expectSync(method.name, this.#replaced.get(method)!.original.apply(this.#object, given));
  }

  #failed({ id, method, args, isMine, isAtomic }: Call, thrown: unknown): void {
    if (isAtomic && !isMine) return;
    const name = isAtomic ? 'call-rejected' : 'call-failed';
    const error = errorOf(thrown);
    this.#port.report({ name, reason: 'threw', method: method.name, args: argumentsIn(args), error }, id);
  }

  #compare({ history, change }: Entry<Call>): void {
    const { digest, method, by } = change!;
    if (this.#rules.digest === undefined || digest?.[0] !== history || digest[1] === this.#digest()) return;
    const reason = `The same calls gave another state after \`${method.name}\`. A method is not deterministic or has changed, \`reset\` misses something, or an unshared method changes the state.`;
    this.#port.report(
      { name: 'diverged', method: method.name, reason, ...(by && { peer: by }) },
      this.#session + method.name,
    );
  }

  #digest(): string {
    const plain = (_key: string, value: unknown): unknown =>
      ['map', 'set'].includes(kindOf(value)) ? membersOf(value) : typeof value === 'bigint' ? String(value) : value;
    return hash(JSON.stringify([this.#rules.digest!()], plain));
  }
}
