/** The handles that `node.run` of `hearsay` returns. Types only. */
import type { Agent } from '../base/agent.ts';
import type { ItemsApp } from '../extensions/items/items-app.ts';
import type { InPlaceApp, GossipInPlace } from '../extensions/replicas/in-place/in-place-types.ts';
import type { ObjectApp, GossipObject } from '../extensions/replicas/object/object-types.ts';
import type { StateApp, GossipStore } from '../extensions/replicas/state/state-types.ts';
import type { App, CoreApp, CoreEventsApp, RoomCalls } from '../node/api/app-types.ts';
import type { DeclaredAgent, DeclaredApp } from '../marks/define-agent.ts';
import type { MarkSchemas } from '../marks/define-marks.ts';
import type { SchemaTable } from '../marks/mark-schemas.ts';
import type { Schema } from '../marks/schema-validation.ts';
import type { GossipEvents, SchemasOf } from '../wrapper/with-gossip.ts';
import type { GossipStatus } from '../extensions/status/app-status.ts';

/** A running agent under `withGossip`. Its streams of rumors are hot Observables. @category Basics */
export interface GossipApp<S extends SchemaTable = MarkSchemas> extends CoreApp<S, GossipStatus>, ItemsApp<S> {}

/** A running event source under `withGossip`. @category Basics */
export interface EventsApp<S extends SchemaTable = MarkSchemas, Presence extends Schema = Schema>
  extends Omit<GossipApp<S>, 'received$'>, Pick<CoreEventsApp<S>, 'received$'>, RoomCalls<S, Presence> {}

/** The type of app that `node.run` returns for an agent. @category Advanced */
export type AppOf<A extends Agent> = A extends GossipStore
  ? StateApp
  : A extends GossipInPlace<infer M>
    ? InPlaceApp<M>
    : A extends GossipObject<infer M>
      ? ObjectApp<M>
      : A extends GossipEvents<infer S, infer Presence>
        ? EventsApp<S, Presence>
        : A extends DeclaredAgent<infer P, infer R>
          ? Omit<UndeclaredAppOf<A>, 'poke' | 'peek'> & DeclaredApp<P, R>
          : UndeclaredAppOf<A>;
type UndeclaredAppOf<A extends Agent> = SchemasOf<A> extends infer S extends MarkSchemas ? GossipApp<S> : App;
