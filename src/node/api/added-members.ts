/**
 * The members that `hearsay` adds to the types which it shares with `hearsay/gossip`. Only `hearsay` exports this file,
 * so the declarations of `hearsay/gossip` lack them. It compiles with the core, whose branches for items, objects and
 * groups read these members. Types only.
 */
/* eslint-disable @typescript-eslint/no-unused-vars -- Merged declarations must repeat their type parameters. */
import type { Effect, Mark, Sign, Wire } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import type { MarkInput, MarkOf, MarkSchemas, Revoked } from '../../marks/define-marks.ts';
import type { EndedItem, ItemKey, KeyedMarkOf, ReplyMarkOf } from '../../marks/item-types.ts';
import type { Schema } from '../../marks/schema-validation.ts';

declare module '../../base/agent.ts' {
  interface Bowl {
    /**
     * Groups: Set only for an app that runs in a group. `me()` returns the user's id in the group, which other members
     * see as the author of the user's messages (`heard.by`).
     * @beta
     */
    readonly group?: { me(): PeerId };
  }
  interface Agent {
    /**
     * Classes: Set if `withGossip` has made this agent from a plain object. The app's handle then has the method
     * `call`, which calls the object's methods.
     * @beta
     */
    readonly wrapped?: WrappedObject;
  }
}

declare module '../../base/agent-reports.ts' {
  interface AgentEvent {
    /**
     * Stores and classes: With `call-failed`, this device's newest 100 calls that threw, and then the newest 100 of
     * others.
     * @beta
     */
    readonly calls?: readonly FailedCall[];
  }
  interface Rumor<Mark_ extends string, Data> {
    /** Items: Set on an item and on a reply. Give it to `app.reply` to answer. @beta */
    readonly address?: string;
    /** Items: Set on a reply: the address of the item that it concerns. @beta */
    readonly item?: string;
  }
}

declare module '../../base/limits.ts' {
  interface Limits {
    /**
     * Stores, classes and groups: Size of one log: an object's calls and checkpoints, or a group's messages, of which
     * its apps get a quarter. The log and the other saved values together stay within the larger of this limit and
     * `maxSavedBytes`. The default is 384 MiB where logs stay in RAM, as in a browser, and `maxSavedBytes` if you set
     * only that.
     * @defaultValue 4 GiB
     * @beta
     */
    readonly maxLogBytes: number;
  }
}

declare module '../../base/metrics-types.ts' {
  interface NodeMetrics {
    /** Present with the option `outbox`. @beta */
    readonly outbox?: OutboxMetrics;
  }
}

declare module '../../marks/define-marks.ts' {
  interface HeardData<M extends Mark, Data> {
    /** Items: Set on an item and on a reply. Give it to `reply` to answer. @beta */
    readonly address?: string;
    /** Items: Set on a reply: the address of the item that it concerns. @beta */
    readonly item?: string;
  }
  interface Marks<S extends MarkSchemas> {
    /**
     * Groups: Call it in `onAgent` of an app in a group. If the event says that a message which the agent has heard or
     * published no longer counts, because its author was removed, this returns that message. It returns `undefined` for
     * any other event.
     * @beta
     */
    revoked(wire: Wire, sign: Sign): Revoked<S> | undefined;
    /** Items: Withdraws one of the user's items, as `app.withdraw` does. Return the effect from a handler. @beta */
    withdraw(mark: KeyedMarkOf<S>, key: ItemKey): Effect;
    /** Items: Answers an item or a reply, as `app.reply` does. Return the effect from a handler. @beta */
    reply<M extends ReplyMarkOf<S> & MarkOf<S>>(address: string, mark: M, data: MarkInput<S, M>): Effect;
    /** Items: Deletes an item or a reply at this node, as `app.remove` does. Return the effect from a handler. @beta */
    remove(address: string): Effect;
    /**
     * Items: Call it in `onAgent`. Returns the item that the event reports as gone, and `undefined` for any other
     * event.
     * @beta
     */
    ended(wire: Wire, sign: Sign): EndedItem<KeyedMarkOf<S>> | undefined;
  }
}

declare module '../../marks/mark-schemas.ts' {
  interface RuledMark<S extends Schema> {
    /**
     * Outboxes: An own message or a reply of this mark [notifies readers whose page is
     * closed](../../../docs/extensions/outboxes/notifications.md#who-gets-a-notification). It has no effect without
     * `outbox`, under `pass`, or in a group. Edits and forwarded messages cause no notification, and a reply does only
     * if it goes directly.
     * @defaultValue `false`
     * @beta
     */
    readonly notify?: boolean;
    /**
     * Items: The field of the data that names [an item](../../../docs/extensions/items/README.md): a string or a
     * number. Publishing the same value again replaces the item. Nodes keep the current items, and give them to new
     * friends.
     * @beta
     */
    readonly key?: string;
    /** Items: Required with `key`: how long each version lasts, 400 days at most. @beta */
    readonly ttlMs?: number;
    /**
     * Items: `true` needs `signed`, and no `key`. A reply then also goes [through its recipient's
     * mailbox](../../../docs/extensions/items/reference.md#the-routes-of-a-reply). So it waits for no friend. It needs
     * `outbox`.
     * @defaultValue `false`
     * @beta
     */
    readonly direct?: boolean;
  }
}

declare module '../../pals/pals-handle.ts' {
  interface PalsHandle {
    /** Stores and classes: The devices that you blocked with `forget`. Sorted. @beta */
    forgotten(): readonly PeerId[];
  }
}

declare module '../../wrapper/events/target-types.ts' {
  interface EventPort<Received, Sent> {
    /** Items: Tells the app that an item of an event with `key` is gone. @beta */
    ended?(item: EndedItem): unknown;
  }
}
