/** Runs a form as a private object on the call log, so that trust, groups, keepers and backups need nothing new. */
import { save, type Agent, type Effect, type WrappedObject } from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';
import { traitsOf, withTraits } from '../../../base/traits.ts';
import type { CallContext } from '../object/layer.ts';
import { claim, owners } from '../object/object-owners.ts';
import type { CheckedObject } from '../object/options.ts';
import type { Form } from './replica.ts';
import type { Inherited } from '../../../base/unsaved.ts';
import { SAVE_MARK, Session, type Reach, type SavedValues, type SessionPort } from './session.ts';

/** A long replay takes a checkpoint in memory after this many calls, so that it never holds the whole log. */
const MAX_CHAIN = 8_192;
/** Where it may, it cuts the chain after this many, at no checkpoint's cost. With 128, V8 pretenured its entries. */
const CUT_CHAIN = 16;

export interface LayeredWrappedObject extends WrappedObject {
  readonly layered?: LayeredObject;
}

/** An operation of the call log on the private object. */
export type LogStep =
  | readonly [type: 'rewind', state: unknown]
  | readonly [type: 'append', mark: string, data: unknown, context: CallContext]
  | readonly [type: 'rebuilt', state: unknown]
  | readonly [type: 'settle'];

export class LayeredObject {
  readonly object: object;
  readonly form: Form;
  readonly target: CheckedObject;
  /** Hears each step before the replica takes it. */
  onStep: ((step: LogStep) => void) | undefined;
  /** A session on standby, which the next `open` continues. */
  resumable: Session | undefined;
  /** Changes for the next `open` to take over. */
  inherited: Inherited | undefined;
  readonly #reach: Reach;
  #current: Session | undefined;
  #chainLength = 0;
  /** Whether the staged chain begins at a cut, from which no tree can be loaded. */
  #isCut = false;

  constructor(object: object, form: Form, reach: Reach) {
    const { schemas, version } = form;
    const methodOf = (mark: string) => (data: unknown, context: unknown) =>
      this.#append(mark, data, context as CallContext);
    const snapshot = { save: () => this.#save(), load: (state: unknown) => this.#rewind(state) };
    this.object = object;
    this.form = form;
    this.#reach = reach;
    this.target = {
      object: this,
      schemas,
      methods: new Map(Array.from(schemas.keys(), (mark) => [mark, methodOf(mark)])),
      reset: () => this.#rewind(),
      snapshot: version === undefined ? undefined : { ...snapshot, version },
      replay: true,
      by: false,
      adopt: () => (this.#session.isAttached ? (this.#session.replica.wiped?.(), []) : this.#session.adopt()),
      layer: {
        allowsPass: reach.allowsPass,
        isData: form.methods === undefined,
        earlierVersion: form.earlierVersion,
        start: (bowl, calls) => this.#session.start(bowl, calls),
        adopted: () => saveAll(this.#session.takeAdopted()),
        accepts: (state) => this.#session.replica.accepts(state),
        dropped: (calls) => this.#session.dropped(calls),
        passed: () => this.#cutIfLong(),
        replayed: () => void (this.#isCut && this.#save()),
        settle: () => (this.onStep?.(['settle']), saveAll(this.#session.settle())),
      },
    };
  }

  /** Adds to the agent of {@link target} what `node.run` and the session need. */
  extend(agent: Agent): Agent {
    const wrapped: LayeredWrappedObject = { ...traitsOf(agent).wrapped!, layered: this };
    const onPoke: Agent['onPoke'] = (command, bowl) =>
      command.mark === SAVE_MARK && bowl.src === bowl.our
        ? saveAll(command.data as SavedValues)
        : agent.onPoke?.(command, bowl);
    return { ...withTraits(agent, { wrapped }), onPoke };
  }

  /** @throws HearsayError `HEARSAY_ALREADY_RUNNING` */
  open(name: string, port: SessionPort): Session {
    const { resumable: kept, inherited } = this;
    this.resumable = this.inherited = undefined;
    if (kept === undefined) claim(this.object, { run: this, agent: name });
    else kept.resume(port);
    const session = kept ?? (this.#current = new Session(this.form, this.#reach, port));
    session.tellTabs = (state) => this.onStep?.(['rebuilt', state]);
    if (inherited !== undefined) session.inherit(inherited);
    return session;
  }

  /** The agent has stopped, or has failed to start. */
  release(session: Session): void {
    if (!session.release() || this.#current !== session) return;
    this.#current = undefined;
    owners.delete(this.object);
  }

  get session(): Session | undefined {
    return this.#current;
  }

  get #session(): Session {
    if (this.#current !== undefined) return this.#current;
    throw new HearsayError('HEARSAY_BAD_CONFIG', {
      field: 'agent',
      message: 'A wrapper around `withGossip` must keep its field `wrapped`, which `state` and `inPlace` need.',
    });
  }

  #append(mark: string, data: unknown, context: CallContext): void {
    this.onStep?.(['append', mark, data, context]);
    this.#session.replayed(data);
    this.#session.replica.append(mark, data, context);
    this.#chainLength += 1;
    if (this.#chainLength === MAX_CHAIN && this.form.version !== undefined) this.#save();
  }

  #cutIfLong(): void {
    if (this.#chainLength < CUT_CHAIN || this.#session.replica.cut?.() !== true) return;
    // The steps so far are void, since the replay's next checkpoint replaces them.
    this.onStep?.(['rewind', undefined]);
    this.#chainLength = 0;
    this.#isCut = true;
  }

  #save(): unknown {
    const state = this.#session.replica.save();
    this.#rewind(state);
    this.#session.schedule();
    return state;
  }

  #rewind(state?: unknown): void {
    this.onStep?.(['rewind', state]);
    this.#session.replica.rewind(state);
    this.#isCut = false;
    this.#chainLength = 0;
  }
}

function saveAll(values: SavedValues): Effect[] {
  return values.map(([key, value]) => save(key, value));
}
