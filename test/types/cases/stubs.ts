// A test of an app can stand in for each handle: none has a private member.
import type * as hearsay from '../../../src/index.ts';
import type { GossipNode } from '../../../src/gossip.ts';
import type { SharedPage } from '../../../src/integrations/share/index.ts';
import type { PalsApi } from '../../../src/pals/pals-api.ts';

/** An object with the public members alone. */
type Fields<T> = { [Name in keyof T]: T[Name] };
type CanStub<T> = Fields<T> extends T ? true : false;

export const handles: [
  CanStub<hearsay.HearsayNode>,
  CanStub<GossipNode>,
  CanStub<hearsay.HearsayNode['pals']>,
  CanStub<hearsay.HearsayNode['me']>,
  CanStub<ReturnType<hearsay.HearsayNode['seen']>>,
  CanStub<Awaited<ReturnType<hearsay.HearsayNode['join']>>>,
  CanStub<Awaited<ReturnType<hearsay.HearsayNode['group']>>>,
  CanStub<hearsay.TopicSubscription>,
  CanStub<hearsay.Bridge>,
  CanStub<hearsay.Identity>,
  CanStub<hearsay.App>,
  CanStub<hearsay.GossipApp>,
  CanStub<hearsay.EventsApp>,
  CanStub<hearsay.StateApp>,
  CanStub<hearsay.ObjectApp<{ add: StringConstructor }>>,
  CanStub<hearsay.InPlaceApp<{ add: StringConstructor }>>,
  CanStub<ReturnType<typeof hearsay.tabNode>>,
  CanStub<hearsay.TabApp>,
  CanStub<hearsay.TabGossipApp>,
  CanStub<SharedPage>,
][number] extends true
  ? 'all'
  : 'not all' = 'all';

export const ofClass: CanStub<PalsApi> = true; // expect: TS2322
