/** One run of the core's app, in the form that its person's traits name. It tells the ledger what its code decides. */
import { EventEmitter } from 'node:events';
import { save, type Agent, type Bowl, type Effects } from '../../../../../../src/base/agent.ts';
import type { PeerId } from '../../../../../../src/base/ids.ts';
import { defineMarks } from '../../../../../../src/marks/define-marks.ts';
import type { GossipConfig, Whos } from '../../../../../../src/wrapper/config.ts';
import { handlers } from '../../../../../../src/wrapper/events/handlers.ts';
import { withGossip } from '../../../../../../src/wrapper/with-gossip.ts';
import { SECOND } from '../history.ts';
import type { Message } from '../model/ledger.ts';
import { checkHandling } from '../model/safety.ts';
import { isAgent, LABELS, type Setup, type WhosName } from '../tables/core.ts';
import { numberOf, type App, type appOf, type Listener } from './app.ts';
import { greet, noteLeft } from './core-lines.ts';
import { interceptorsOf, throwIf } from './core-operators.ts';
import { lineSchemas, type Line } from './core-schemas.ts';
import type { Device } from './device.ts';

/** A slow handler takes this long, and a late listener comes this late. */
const SLOW_MS = 3 * SECOND;
/** Only the first calls of a run are slow, so a burst outlasts a step or two, and not the history. */
const SLOW_CALLS = 8;

type Schemas = ReturnType<typeof lineSchemas>;

export const whosOf = (name: WhosName): Whos =>
  (LABELS.some((label) => label === name) ? { label: name } : name) as Whos;

export function configOf({ hops, hear, tell, pass }: Setup): GossipConfig {
  return { hops, hear: whosOf(hear), tell: whosOf(tell), pass };
}

const later = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, SLOW_MS));

export class CoreApp {
  readonly wrapped: ReturnType<typeof appOf>;
  /** The friends' lines that have entered a delaying `incoming`, and are not delivered yet. */
  readonly delayed = new Set<Message>();
  /** While it is set, `audience` names this peer in place of a line's own reader. */
  impostor: PeerId | undefined;
  readonly #device: Device;
  readonly #setup: Setup;
  readonly #listener: Listener;
  readonly #emitter = new EventEmitter();
  readonly #object = {
    say: (_line: Line): void => undefined,
    sayExtra: (_line: Line): void => undefined,
    onLine: (line: Line, { src }: { src: string }) => this.#handle(line, src),
  };
  readonly #calls = new Map<Message, number>();
  /** The lines that `received$` has shown for the first time, and that wait for the emitter's listener. */
  readonly #held = new Set<Message>();
  readonly #subscribers = new Set<PeerId>();
  #slowCalls = 0;
  #isEmitting = false;
  #hasClosed = false;

  constructor(device: Device, setup: Setup, listener: Listener) {
    const { world, phone, version } = device;
    this.#device = device;
    this.#setup = setup;
    this.#listener = listener;
    const noting = (note: (message: Message) => unknown) => (line: Line) => {
      if (device.core === this) note(this.#messageOf(line));
    };
    const schemas = lineSchemas(world.settings, setup, version, {
      seated: (person) => this.impostor ?? person,
      refused: noting((message) => phone.refused.has(message) || phone.refused.set(message, phone.startedAt)),
    });
    const { maxHops, pinConfig, passWithOneHop, keep } = setup;
    const options = {
      ...configOf(setup),
      ...{ maxHops, pinConfig, passWithOneHop },
      ...(keep === undefined ? { durable: device.isDurable } : { keep }),
      ...interceptorsOf(setup, {
        delayed: noting((message) => this.delayed.add(message)),
        declined: noting((message) => phone.declined.add(message)),
        unaccepted: noting((message) => phone.unaccepted.add(message)),
      }),
    };
    const [target, form] = this.#formOf(schemas);
    this.wrapped = withGossip(target as Agent, { ...options, ...form } as never) as never;
  }

  /** The lines in an agent's saved state. */
  get saved(): readonly Message[] | undefined {
    const { app, world } = this.#device;
    return isAgent(this.#setup) ? (app.peek('/') as number[]).map((one) => world.ledger.message(one)) : undefined;
  }

  opened(app: App): void {
    const device = this.#device;
    const { form, late, greets } = this.#setup;
    const isRunning = (): boolean => device.core === this && device.isOn;
    const read = (): unknown =>
      app.received$.subscribe(({ mark, data, src }) => {
        if (!isRunning() || mark === 'gossip-unknown') return;
        const message = this.#messageOf(data as Line);
        if (form === 'stream') this.#listen(data as Line, src);
        if (form === 'emitter' && !this.#calls.has(message) && !device.received.has(message.number))
          this.#held.add(message);
        this.delayed.delete(message);
        device.received.add(message.number);
      });
    if (late && form === 'stream') setTimeout(() => isRunning() && device.isOpen && read(), SLOW_MS);
    else read();
    if (late && form === 'emitter') setTimeout(() => this.#addListeners(), SLOW_MS);
    app.published$.subscribe(({ data }) => isRunning() && noteLeft(device, this.#messageOf(data as Line)));
    app.published$.subscribe({ complete: () => (this.#hasClosed = true) });
    if (greets) app.status$.subscribe(({ online }) => isRunning() && greet(device, online));
  }

  /** @returns `undefined` for an event, which has no promise */
  send(mark: string, line: Line): Promise<unknown> | undefined {
    const { app } = this.#device;
    const { form } = this.#setup;
    if (form === 'offering') return app.poke(mark, line);
    if (form !== 'handlers' && form !== 'emitter') return app.publish(mark as 'line', line);
    this.#isEmitting = true;
    if (form === 'emitter') this.#emitter.emit(mark, line);
    else this.#object[mark === 'line' ? 'say' : 'sayExtra'](line);
    this.#isEmitting = false;
    return undefined;
  }

  #formOf(schemas: Schemas): readonly [target: object, form: object] {
    const { form, late } = this.#setup;
    if (form === 'emitter' && !late) this.#addListeners();
    if (form === 'emitter') return [this.#emitter, { events: schemas }];
    if (form !== 'handlers') {
      const marks = defineMarks(schemas);
      return [form === 'stream' ? {} : this.#agentOf(marks), { marks }];
    }
    const extra = 'extra-line' in schemas && { 'extra-line': { send: 'sayExtra', receive: 'onLine' } };
    return [
      handlers(this.#object, { line: { send: 'say', receive: 'onLine' }, ...extra } as never),
      { events: schemas },
    ];
  }

  #addListeners(): void {
    for (const mark of ['line', 'extra-line'])
      this.#emitter.on(mark, (line: Line) => this.#isEmitting || this.#listen(line, ''));
  }

  #agentOf(marks: ReturnType<typeof defineMarks<Schemas>>): Agent {
    const { form, onWatch } = this.#setup;
    const { byContent } = this.#device.world.settings;
    const keep = (mark: string, line: Line) => save(`${numberOf(line.text)}`, form === 'offering' ? { mark, line } : 1);
    // Under `repeat`, an answer is a new message, which only an `audience` keeps from strangers.
    const answers = ({ saved }: Bowl) =>
      ([...saved.values()] as { mark: 'line'; line?: Line }[]).flatMap(({ mark, line }) =>
        line && marks.names.includes(mark) && (byContent ?? line.to ?? line.person) ? marks.answer(mark, line) : [],
      );
    return {
      onPoke: ({ mark, data }) => [keep(mark, data as Line), marks.invent(mark as 'line', data as Line)],
      onPeek: (_, { saved }) => [...saved.keys()].map(Number),
      onAgent: (wire, sign, { saved, src }) => {
        const heard = marks.heard(wire, sign);
        if (heard === undefined || heard.mark === 'gossip-unknown') return undefined;
        const isSaved = saved.has(`${numberOf(heard.data.text)}`);
        // A copy that another schema has changed must not replace the line.
        const effect = isSaved ? undefined : keep(heard.mark, heard.data);
        return this.#handle(heard.data, src, isSaved)?.then(() => effect) ?? effect;
      },
      ...((form === 'offering' || onWatch) && { onWatch: (_, bowl) => this.#watch(bowl.src, answers(bowl)) }),
    };
  }

  #watch(peer: PeerId, answers: ReturnType<typeof save>[]): Effects {
    const isFirst = !this.#subscribers.has(peer);
    this.#subscribers.add(peer);
    throwIf(isFirst && this.#setup.onWatch === 'throws');
    return isFirst && this.#setup.onWatch === 'slow' ? later().then(() => answers) : answers;
  }

  #handle(line: Line, src: string, isSaved?: boolean): Promise<void> | undefined {
    const { handler } = this.#setup;
    if (handler === 'throws' && line.odd && this.#device.core === this)
      this.#device.phone.declined.add(this.#messageOf(line));
    throwIf(handler === 'throws' && line.odd === true);
    if (handler !== 'slow' || this.#slowCalls >= SLOW_CALLS) return void this.#listen(line, src, isSaved);
    this.#slowCalls += 1;
    const end = this.#begin(line, src, isSaved);
    // An agent's work is its effects, which a close that has stopped waiting drops.
    return later().then(() => (this.#hasClosed && isAgent(this.#setup) ? undefined : end()));
  }

  #listen(line: Line, src: string, isSaved?: boolean): void {
    this.#begin(line, src, isSaved)();
  }

  /** @returns the function that ends the work. A crash before that must bring the line again */
  #begin(line: Line, src: string, isSaved: boolean | undefined): () => void {
    const { world, phone, received, core, disk } = this.#device;
    const message = this.#messageOf(line);
    const repeats = this.#calls.get(message) ?? 0;
    this.#calls.set(message, repeats + 1);
    if (core === this && phone.policy.blocked.length > 0) this.#device.glance();
    if (core === this) checkHandling(world.ledger, phone, message, world.phoneOf(src), repeats > disk.outages);
    const isAgain =
      isSaved ?? (!this.#held.delete(message) && received.has(message.number) && phone.handled.has(message));
    return () => this.#listener.heard(message.number, src, isAgain);
  }

  #messageOf({ text }: Line): Message {
    return this.#device.world.ledger.message(numberOf(text));
  }
}
