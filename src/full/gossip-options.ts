/** The options of the `withGossip` of `hearsay`, in all its forms. Types only. */
import type { InPlaceOptions } from '../extensions/replicas/in-place/in-place-types.ts';
import type { ObjectOptions } from '../extensions/replicas/object/object-types.ts';
import type { StateOptions } from '../extensions/replicas/state/state-types.ts';
import type { MarkSchemas } from '../marks/define-marks.ts';
import type { KnownOptions } from '../marks/mark-schemas.ts';
import type { Schema } from '../marks/schema-validation.ts';
import type { EventSchemas, RuledEvent } from '../wrapper/events/event-marks.ts';
import type { InPlaceMethods } from '../extensions/replicas/in-place/method-types.ts';
import type { Interceptors } from '../wrapper/intercept/operator-types.ts';
import type { Methods } from '../extensions/replicas/object/options.ts';
import type {
  CoreEventsOptions,
  CoreGossipOptions,
  If,
  Only,
  SchemasIn,
  SharingOptions,
} from '../wrapper/option-types.ts';

/** The options of `withGossip` for an agent. @category Agents */
export interface GossipOptions<S extends MarkSchemas = MarkSchemas> extends SharingOptions, CoreGossipOptions<S> {}

/** The options of `withGossip` for an emitter, an EventTarget, a Subject or an {@link EventPort}. @category Basics */
export interface EventsOptions<E extends EventSchemas = EventSchemas, Presence extends Schema = Schema>
  extends SharingOptions, CoreEventsOptions<E, Presence> {}

/** The options of the form that they name, so that a compiler error is about that form. */
export type OptionsOf<T, E, Access, InPlace, M, Given, By extends boolean, State> = {
  events?: E;
  state?: Access;
  inPlace?: InPlace;
  methods?: M;
  marks?: Given;
} & If<
  E,
  Only<EventsOptions<E extends EventSchemas ? NoInfer<E> : EventSchemas>> & {
    readonly events: NoInfer<KnownOptions<E, RuledEvent>>;
  },
  If<
    Access,
    Only<StateOptions<T, State>>,
    If<
      InPlace,
      Only<InPlaceOptions<T, NoInfer<M> & InPlaceMethods<T, By>, By, State>>,
      If<
        M,
        Only<ObjectOptions<T, NoInfer<M> & Methods<T, By>, By, State>>,
        If<
          Given,
          Only<GossipOptions<SchemasIn<Given>> & Interceptors<SchemasIn<Given>>>,
          SharingOptions & { readonly 'events, state, methods or marks': unknown }
        >
      >
    >
  >
>;
