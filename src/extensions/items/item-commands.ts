/** Checks the app's commands for items. All errors come first, since one after a change restarts the app. */
import type { AgentEvent, Bowl, Effect, FactEffect, MarkedData } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import type { ItemCommand } from '../../marks/item-commands.ts';
import { isItemKey } from '../../marks/keyed-marks.ts';
import { kindOf } from '../../marks/payload-cbor-encoder.ts';
import { FORBIDDEN } from '../../wrapper/core/hear-tell-enforcement.ts';
import { COUNTED } from '../../wrapper/effects/reports.ts';
import type { GossipRun } from '../../wrapper/gossip-run.ts';
import { WARNING_SHARE } from './core/item-context.ts';
import type { ItemCore } from './core/item-core.ts';
import type { Draft, Flood, Published } from './core/own-items.ts';
import { OwnVersions } from './core/own-versions.ts';
import { ENTRY_BYTES } from './core/room.ts';
import { TOMBSTONE_RUMOR } from './format/item-names.ts';
import type { ItemCodec } from './item-codec.ts';
import type { CheckedCommand } from '../../wrapper/item-hooks.ts';

type Performer = CheckedCommand['perform'];

/** Through two other people, back to a device of the user, and one further. */
const ROUND_TRIP_HOPS = 4;

export class ItemCommands {
  readonly #core: ItemCore;
  readonly #codec: ItemCodec;
  readonly #gossip: GossipRun;
  readonly #versions: OwnVersions;
  /** The warnings so far, by their reasons, each of which names a mark. */
  readonly #warned = new Set<string>();

  constructor(core: ItemCore, codec: ItemCodec, gossip: GossipRun) {
    this.#core = core;
    this.#codec = codec;
    this.#gossip = gossip;
    this.#versions = new OwnVersions(core.context);
  }

  /** @throws HearsayError `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE`, `HEARSAY_REFUSED` */
  publication({ mark, data, hops }: FactEffect): CheckedCommand {
    const { own, room, context } = this.#core;
    const { maxBytes } = context.setup;
    const draft = own.withPeople(this.#codec.draft(mark, data, hops, (key) => this.#versions.latest({ mark, key })));
    this.#checkAudience(draft);
    this.#checkBounds(draft);
    const limit = Math.min(draft.hops ?? Infinity, draft.audience?.hops ?? Infinity);
    const bytes = room.ownBytes - own.bytesOf(draft) + draft.payload.length + 2 * ENTRY_BYTES;
    if (bytes > maxBytes && bytes > room.ownBytes + 2 * ENTRY_BYTES) {
      const message = `The user's own items would take ${bytes} bytes, and limits.maxSavedBytes allows ${maxBytes}. Withdraw some.`;
      throw new HearsayError('HEARSAY_TOO_LARGE', { field: 'data', message, value: bytes });
    }
    const perform: Performer = (bowl) => {
      const effects: Effect[] = [];
      const wasRoomy = room.ownBytes < WARNING_SHARE * maxBytes;
      const bury = this.#flood(TOMBSTONE_RUMOR, null, effects, bowl);
      const published = own.publish(draft, this.#flood(mark, data, effects, bowl), bury);
      this.#reportOffer(published, { mark, data }, bowl);
      if (this.#codec.ruleOf(mark)?.notify === true && !context.isDiscreet) effects.push(...noticeOf(published));
      this.#warnOf(published, draft);
      const reason = "the user's own items take most of limits.maxSavedBytes";
      if (wasRoomy && room.ownBytes >= WARNING_SHARE * maxBytes) context.report({ name: 'nearly-full', reason });
      return { effects };
    };
    return { publishes: { bytes: draft.payload.length, hops: limit }, perform: dirtying(perform) };
  }

  /** @throws HearsayError `HEARSAY_UNKNOWN_MARK`, `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE`, `HEARSAY_BAD_EFFECT` */
  command(given: unknown): CheckedCommand {
    return { perform: dirtying(this.#performerOf(given)) };
  }

  #performerOf(given: unknown): Performer {
    const command = Object(given) as ItemCommand;
    switch (command.type) {
      case 'withdraw':
        return this.#withdrawal(command);
      case 'reply':
        return this.#reply(command);
      case 'remove':
        return this.#removal(command);
      default:
        throw new HearsayError('HEARSAY_BAD_EFFECT', {
          field: 'fact',
          rule: 'to be a command for items',
          value: kindOf(given),
        });
    }
  }

  #checkAudience(draft: Draft): void {
    if (draft.audience?.to === undefined) return;
    const { own, context } = this.#core;
    const of = `of \`${draft.mark}\``;
    if (context.isDiscreet)
      throw badData(
        'audience',
        `${of} to return no \`to\` under \`pass\`, since such an item cannot use a proxy`,
        'to',
      );
    // The config's `hops` is left out, or a user's choice would make a tested program fail.
    const hops = Math.min(draft.audience.hops ?? 1, draft.hops ?? Infinity, context.gossip.maxHops);
    if (!draft.isSigned && hops >= ROUND_TRIP_HOPS) {
      const message = `An unsigned \`${draft.mark}\` with \`to\` and ${ROUND_TRIP_HOPS} or more hops could return to another device of yours, which would forward it outside \`to\`. Give the mark \`signed: true\`, or return fewer \`hops\`.`;
      throw new HearsayError('HEARSAY_BAD_DATA', { field: 'audience', message, value: 'unsigned' });
    }
    const stranger = own.strangerIn(draft);
    if (stranger !== undefined) throw badData('audience', `${of} to name only friends as a \`person\``, stranger);
  }

  #checkBounds(draft: Draft): void {
    const bound = this.#core.own.boundAtRisk(draft);
    if (bound === undefined) return;
    const wayOut = bound === 'hops' ? 'give `publish` a hop limit' : 'withdraw the item first';
    const message = `Another device may have narrowed this item. Wait until that device has been online, or ${wayOut}.`;
    throw new HearsayError('HEARSAY_REFUSED', { field: 'data', message, value: `unknown-${bound}` });
  }

  /** The gossip core reports only the versions that it floods. */
  #reportOffer({ address, offered }: Published, message: MarkedData, { our, isFollowed }: Bowl): void {
    const { context } = this.#core;
    if (offered === undefined) return;
    this.#gossip.latest = { id: offered.id, mark: message.mark };
    if (isFollowed === false) return context.emit(COUNTED.published);
    const { told = [], reach = 1 } = context.entries.get(address) ?? {};
    const subscribers = [...this.#gossip.core.subscribers.keys()];
    const sent = subscribers.filter((peer) => told.includes(peer));
    const refused = subscribers.filter((peer) => !told.includes(peer)).map((peer) => ({ peer, reason: FORBIDDEN }));
    const outcome = { sent, refused, passed: false, known: false };
    const rumor = { id: offered.id, ...message, address, hops: reach - 1, src: our, ...outcome };
    context.emit({ type: 'report', report: { type: 'published', rumor, isComplete: true } });
  }

  #warnOf({ isMovedByConfig, offered }: Published, { mark }: Draft): void {
    const { context } = this.#core;
    if (isMovedByConfig) {
      const cause = `A changed \`tell\` or \`hops\` has given an edit of \`${mark}\` other readers than its item had.`;
      this.#warn(mark, { name: 'audience-changed', reason: `${cause} Give the mark an \`audience\`.` });
    }
    if (offered !== undefined && context.isDiscreet)
      this.#warn(mark, {
        name: 'pass-hides-nothing',
        reason: `An item of \`${mark}\` for friends alone goes to them directly.`,
      });
  }

  #warn(mark: string, event: AgentEvent & { readonly reason: string }): void {
    if (!this.#warned.has(event.reason)) this.#core.context.report({ ...event, detail: mark });
    this.#warned.add(event.reason);
  }

  #withdrawal({ mark, key }: Extract<ItemCommand, { type: 'withdraw' }>): Performer {
    this.#codec.expectMark(mark, true);
    if (!isItemKey(key)) throw badData('key', "to be a string or a number, as in the item's data", kindOf(key));
    return (bowl) => {
      const effects: Effect[] = [];
      const result = this.#core.own.withdraw({ mark, key }, this.#flood(TOMBSTONE_RUMOR, null, effects, bowl));
      if (result) this.#gossip.latest = { mark };
      return { effects, result };
    };
  }

  #reply({ address, mark, data }: Extract<ItemCommand, { type: 'reply' }>): Performer {
    const { conversations } = this.#core;
    const payload = this.#codec.replyPayload(mark, data);
    if (this.#codec.ruleOf(mark)?.audience !== undefined)
      throw badData('mark', 'to have no `audience`, since a reply has its own recipient', mark);
    const checked = conversations.addressee(address);
    if (checked === undefined) throw badData('address', "to be that of somebody else's current item or reply", address);
    return (bowl) => {
      const author = this.#codec.ruleOf(mark)?.signed === true ? bowl : undefined;
      // An earlier command of this event may have begun the conversation.
      const addressee = conversations.addressee(address) ?? checked;
      const reason = `A reply of \`${mark}\` takes no proxy, so the friend on its way sees where it comes from.`;
      if (this.#core.context.isDiscreet) this.#warn(mark, { name: 'pass-hides-nothing', reason });
      return { effects: [], result: conversations.send(addressee, mark, payload, author) };
    };
  }

  #removal({ address }: Extract<ItemCommand, { type: 'remove' }>): Performer {
    const { store, conversations } = this.#core;
    if (typeof address !== 'string') throw badData('address', 'to be that of an item or a reply', kindOf(address));
    return () => ({ effects: [], result: store.remove(address) || conversations.remove(address) });
  }

  /** @param effects receives those of the gossip core */
  #flood(mark: string, data: unknown, effects: Effect[], bowl: Bowl): Flood {
    return ({ id, bytes }, address, hops) => {
      const body = { shown: { mark, data, ...(mark !== TOMBSTONE_RUMOR && { address }) }, bytes };
      const input = { type: 'Published', id, body, bytes: bytes.length, ...(hops !== undefined && { hops }) } as const;
      const all = this.#gossip.step({ ...input, preferred: this.#core.context.entries.get(address)?.proxy }, bowl);
      effects.push(...all.filter((effect) => mark !== TOMBSTONE_RUMOR || !isPublicationReport(effect)));
    };
  }
}

function dirtying(perform: Performer): Performer {
  return (bowl) => {
    hostOf(bowl).markDirty();
    return perform(bowl);
  };
}

/** An item that is edited before it has left still rings, once. */
function noticeOf({ id, edits }: Published): readonly Effect[] {
  if (edits === undefined) return [{ type: 'notify', id }];
  return edits.id === undefined ? [] : [{ type: 'notify', id, insteadOf: edits.id }];
}

function isPublicationReport(effect: Effect): boolean {
  return effect.type === 'report' && (effect.report.type === 'published' || effect.report.type === 'counted');
}

function badData(field: string, rule: string, value: unknown): HearsayError {
  return new HearsayError('HEARSAY_BAD_DATA', { field, rule, value });
}
