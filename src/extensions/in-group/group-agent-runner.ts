/**
 * Runs an agent from `withGossip` in a group, from one start until it stops. The group encrypts, stores and replicates
 * the agent's messages. This class adds exactly-once processing: a transactional outbox for the agent's messages, and a
 * record of the messages that it has handled. Both are committed together with the agent's own changes.
 */
import {
  refuse,
  save,
  type AgentEvent,
  type Bowl,
  type Effect,
  type Effects,
  type FactEffect,
  type MarkedData,
  type Report,
  type Path,
  type Sign,
  type Wire,
} from '../../base/agent.ts';
import { loaded, type Entry } from '../groups/messages/message-log.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import type { RuledMark } from '../../marks/define-marks.ts';
import { GOSSIP_REVOKED } from '../../marks/name-validation.ts';
import {
  GOSSIP_CONFIG_MARK,
  GOSSIP_PUBLISH_MARK,
  isReserved,
  RUMORS_PATH,
  SOURCE_PATH,
} from '../../marks/reserved-paths.ts';
import { copyData, dataIn, encodePayload } from '../../marks/payload-cbor-codec.ts';
import { rumorId } from '../../marks/rumor-format.ts';
import { noteSchemaInput } from '../../marks/schema-inputs.ts';
import { validate } from '../../marks/schema-validation.ts';
import { innerBowl } from '../../wrapper/effects/wrapped-agent-context.ts';
import { handledAs, mapEffects, type Transform } from '../../wrapper/effects/transform-handler-effects.ts';
import { routeEffects, type StaticSettings } from '../../wrapper/effects/route-effects.ts';
import { ON_MESSAGE, ON_PUBLISH, type InnerAgent } from '../../wrapper/inner-agent.ts';
import { noConfig, type AppLogView, type GroupRun, type LoggedMessage, type Task } from './app-log-view.ts';
import { ProcessedMessageIds, type MessageName } from './processed-message-ids.ts';
import { ENTRY_OVERHEAD_BYTES, nameOf, newSession, payloadOf, type AppMessage } from './app-message-codec.ts';
import { TransactionalOutbox } from './transactional-outbox.ts';

/** Counts revocations. It salts the seen-set, so that the data of a revoked message can be published again. */
const REVOCATIONS = '/~/group/revocations';

export type RuleOf = (mark: string) => RuledMark | undefined;

export class GroupAgentRunner implements GroupRun {
  isInside = false;
  readonly #inner: InnerAgent;
  readonly #settings: StaticSettings;
  readonly #ruleOf: RuleOf;
  readonly #view: AppLogView;
  readonly #session: string;
  /** The number of this device's last message in this session. */
  #number = 0;
  /**
   * Queued revocations. Their messages still count as handled but may be valid again, so while there are any, that
   * record cannot skip a delivery.
   */
  #revoking = 0;
  readonly #processed: ProcessedMessageIds;
  readonly outbox: TransactionalOutbox;

  constructor(inner: InnerAgent, settings: StaticSettings, ruleOf: RuleOf, view: AppLogView, { random, saved }: Bowl) {
    [this.#inner, this.#settings, this.#ruleOf, this.#view] = [inner, settings, ruleOf, view];
    this.#session = newSession(random);
    this.#processed = new ProcessedMessageIds(saved, () => view.me);
    this.outbox = new TransactionalOutbox(saved, view);
  }

  start(arm: 'onInit' | 'onLoad', bowl: Bowl): Effects {
    return this.#forward(this.#inner[arm]?.(innerBowl(bowl)), bowl);
  }

  poke(command: MarkedData, bowl: Bowl): Effects {
    if (command.mark === GOSSIP_CONFIG_MARK) throw noConfig();
    if (command.mark === GOSSIP_PUBLISH_MARK) return this.#publishOne(command.data as Effect, bowl);
    if (this.#inner.onPoke === undefined) return refuse('not-open');
    return this.#forward(this.#inner.onPoke(command, innerBowl(bowl)), bowl);
  }

  /** Handles `app.publish`, which resolves with the id of its first message. */
  #publishOne(message: Effect, bowl: Bowl): Effects {
    const effects = this.#transform(this.#inner[ON_PUBLISH]?.(message, bowl) ?? [message], bowl, []);
    const [value] = effects.flatMap((one) =>
      one.type === 'report' && one.report.type === 'published' ? one.report.rumor.id : [],
    );
    return [...effects, { type: 'reply', value }];
  }

  watch(path: Path, bowl: Bowl): Effects {
    return isReserved(path) ? refuse('forbidden') : this.#forward(this.#inner.onWatch?.(path, innerBowl(bowl)), bowl);
  }

  leave(path: Path, bowl: Bowl): Effects {
    return this.#forward(this.#inner.onLeave?.(path, innerBowl(bowl)), bowl);
  }

  agent(wire: Wire, sign: Sign, bowl: Bowl): Effects {
    return this.#forward(this.#inner.onAgent?.(wire, sign, innerBowl(bowl)), bowl);
  }

  wake(wire: Wire, bowl: Bowl): Effects {
    return this.#forward(this.#inner.onWake?.(wire, innerBowl(bowl)), bowl);
  }

  peek(path: Path, bowl: Bowl): unknown {
    return this.#inner.onPeek?.(path, innerBowl(bowl));
  }

  fail(error: Error, bowl: Bowl): Effects {
    this.outbox.failed();
    return this.#forward(this.#inner.onFail?.(error, innerBowl(bowl)), bowl);
  }

  added(entries: readonly Entry[]): readonly Task[] {
    return entries.toSorted(inOrder).flatMap<Task>((entry) => {
      const message = this.#view.read(entry);
      if (message === undefined || (this.#revoking === 0 && this.#processed.has(message))) return [];
      return (bowl) => (this.#view.counts(entry) ? this.#deliver(message, bowl) : undefined);
    });
  }

  /** Reconciles within an event, so that no handler is halfway through a message. */
  reset(): readonly Task[] {
    return [() => void this.#view.queue(this.#reconcile())];
  }

  /** Makes the set of handled messages equal to that in the log: revokes what is gone, and delivers what is new. */
  #reconcile(): readonly Task[] {
    const view = this.#view;
    const entries = view.log.entries.map(loaded);
    const waiting = view.waiting();
    const logged = [...entries.flatMap((entry) => view.read(entry) ?? []), ...waiting];
    const unsent = this.outbox.review(logged).map((message) => ({ ...message, by: view.me }));
    const gone = this.#processed.besides([...logged, ...unsent]);
    this.#revoking += gone.length;
    const contentOf = finderIn(gone.length === 0 ? [] : [...view.revoked(), ...logged]);
    return [
      ...gone.map<Task>((name) => (bowl) => this.#revoke(name, contentOf(name), bowl)),
      ...this.added(entries),
      ...waiting.map<Task>((message) => (bowl) => this.#deliver(message, bowl)),
    ];
  }

  flush(): Promise<void> {
    return this.outbox.flush();
  }

  stop(): void {
    this.outbox.stop();
  }

  /** Delivers a message. One with an unknown mark or invalid data stays unhandled, and is retried at the next start. */
  #deliver(message: LoggedMessage, bowl: Bowl): Effects {
    if (this.#processed.has(message)) return undefined;
    const { mark, by, device: src } = message;
    const rule = this.#ruleOf(mark);
    const checked = rule && validate(rule.schema, copyData(message.data));
    if (checked?.ok !== true)
      return event({ name: 'invalid-data', peer: by, method: mark, reason: checked?.reason ?? 'unknown-mark' });
    noteSchemaInput(checked.value, message.data);
    const rumor = { id: this.#view.idOf(message), mark, data: checked.value, by, person: by };
    const fact = { type: 'fact', ...rumor } as const;
    const onMessage = this.#inner[ON_MESSAGE];
    // The event is this node's own, whereas the message is its author's.
    const effects = handledAs({ src, admin: hostOf(bowl).isAdmin(src) }, innerBowl(bowl), (there) =>
      onMessage ? onMessage(fact, 0, there) : this.#inner.onAgent?.(RUMORS_PATH, fact, there),
    );
    return this.#forward(effects, bowl, [
      this.#processed.add([message]),
      ...(rule!.repeat === true ? [] : [remember(this.#seenId(mark, message.data, by, bowl))]),
      ...(onMessage ? [] : [report({ type: 'received', rumor: { ...rumor, hops: 0, src } })]),
    ]);
  }

  /**
   * Tells the agent that a handled message no longer counts.
   * @param message `undefined` if the group no longer has its content
   */
  #revoke(name: MessageName, message: LoggedMessage | undefined, bowl: Bowl): Effects {
    this.#revoking -= 1;
    if (!this.#processed.has(name)) return undefined;
    const [id, { by }] = [this.#view.idOf(name), name];
    const rule = message && this.#ruleOf(message.mark);
    const checked = rule && validate(rule.schema, message.data);
    const data = { id, by, ...(checked?.ok === true && { mark: message!.mark, data: checked.value }) };
    const sign: Sign = { type: 'fact', mark: GOSSIP_REVOKED, data };
    return this.#forward(this.#inner.onAgent?.(RUMORS_PATH, sign, innerBowl(bowl)), bowl, [
      this.#processed.delete(name),
      save(REVOCATIONS, Number(bowl.saved.get(REVOCATIONS) ?? 0) + 1),
      event({ name: 'revoked', peer: by, count: 1, detail: data }),
    ]);
  }

  /**
   * Forwards the inner agent's effects to the host.
   * @param own this run's effects, which apply even if the handler refuses
   */
  #forward(effects: Effects, bowl: Bowl, own: readonly Effect[] = []): Effects {
    const each: Transform = (given, now) => this.#transform(given, now, own);
    const whole: Transform = (given, now) => [...own, ...each(given.some(isRefusal) ? [] : given, now)];
    return mapEffects(effects, bowl, each, own.length === 0 ? each : whole);
  }

  #transform(given: readonly Effect[], bowl: Bowl, own: readonly Effect[]): readonly Effect[] {
    const effects = bowl.check(given);
    const others = effects.flatMap((effect) => {
      if (!isPublished(effect)) return effect;
      const paths = effect.paths.filter((path) => path !== SOURCE_PATH);
      return paths.length === 0 ? [] : { ...effect, paths };
    });
    const plain = routeEffects(others, this.#settings, this.#settings.given, bowl, undefined).map((order) => {
      if (!('effect' in order)) throw noConfig();
      return order.effect;
    });
    const published = effects.filter(isPublished).filter(({ hops }) => hops !== 0);
    return published.length === 0 ? plain : [...plain, ...this.#publish(published, bowl, own)];
  }

  /** Adds messages to the outbox. As in gossip, duplicates are skipped, unless their mark has `repeat: true`. */
  #publish(facts: readonly FactEffect[], bowl: Bowl, own: readonly Effect[]): readonly Effect[] {
    const [view, session, by] = [this.#view, this.#session, this.#view.me];
    const seen = new Set(own.flatMap((effect) => (effect.type === 'remember' ? effect.id : [])));
    const names: MessageName[] = [];
    let { bytes } = this.outbox;
    const effects = facts.flatMap(({ mark, data: given }) => {
      const rule = this.#ruleOf(mark);
      const payload = payloadOf(mark, rule?.schema, given);
      const data = dataIn(payload);
      const seenId = rule!.repeat === true ? undefined : this.#seenId(mark, data, by, bowl);
      const rumor = { mark, data: given, hops: 0, src: bowl.our, sent: [], refused: [], passed: false };
      if (seenId !== undefined && (seen.has(seenId) || bowl.seen(seenId) !== undefined))
        return report({ type: 'published', rumor: { ...rumor, id: seenId, known: true } });
      view.expectWritable(data, bytes + payload.length);
      bytes += payload.length + ENTRY_OVERHEAD_BYTES;
      const message: AppMessage = { session, number: (this.#number += 1), mark, data, count: 0 };
      names.push({ by, session, number: message.number });
      const id = view.idOf(names.at(-1)!);
      if (seenId !== undefined) seen.add(seenId);
      return [
        ...this.outbox.add(message, payload.length),
        ...(seenId === undefined ? [] : [remember(seenId)]),
        report({ type: 'published', rumor: { ...rumor, id, known: false } }),
      ];
    });
    // Mark own messages as handled, so that they are not delivered back to this device.
    return names.length === 0 ? effects : [...effects, this.#processed.add(names)];
  }

  /** The id under which these data are deduplicated in this device's seen-set. */
  #seenId(mark: string, data: unknown, by: PeerId, { saved }: Bowl): RumorId {
    const author = this.#ruleOf(mark)!.signed === true ? by : null;
    const payload = encodePayload([data, author, saved.get(REVOCATIONS) ?? 0], Infinity);
    return rumorId(this.#view.agent, mark, payload);
  }
}

/**
 * Returns a function that finds one of `messages` by its identifier. It supplies the content when an agent is told that
 * a message which it has processed is no longer valid.
 *
 * An identifier consists of the author's person id, a session id (one for each start of the author's app) and a
 * sequence number. The person id changes if the author's device is later linked to another person. The message then
 * becomes invalid under its old identifier, and is delivered again under the new one. To find it by the old one, the
 * function falls back to the session id and the number alone, provided that all messages which match those come from
 * one person. They may come from several devices, since in a merge each of the person's devices copies the message.
 */
function finderIn(messages: readonly LoggedMessage[]): (name: MessageName) => LoggedMessage | undefined {
  const claims = new Map<string, LoggedMessage[]>();
  for (const message of messages) {
    const key = nameOf(message);
    (claims.get(key) ?? claims.set(key, []).get(key)!).push(message);
  }
  return (name) => {
    const all = claims.get(nameOf(name)) ?? [];
    const isOfOnePerson = all.every(({ by }) => by === all[0]!.by);
    return all.find(({ by }) => by === name.by) ?? (isOfOnePerson ? all[0] : undefined);
  };
}

/** Compares entries in the group's total order: by Lamport timestamp, time, author and number. */
function inOrder(a: Entry, b: Entry): number {
  return (
    a.order - b.order || a.at - b.at || (a.author === b.author ? a.number - b.number : a.author < b.author ? -1 : 1)
  );
}

function isPublished(effect: Effect): effect is FactEffect {
  return effect.type === 'fact' && effect.paths.includes(SOURCE_PATH);
}

function isRefusal({ type }: Effect): boolean {
  return type === 'refuse';
}

function remember(id: RumorId): Effect {
  return { type: 'remember', id, hops: 0, delivered: true, relayed: false };
}

function report(news: Report): Effect {
  return { type: 'report', report: news };
}

function event(news: AgentEvent): Effect {
  return report({ type: 'event', event: news });
}
