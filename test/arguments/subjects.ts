/**
 * Every entry point of the package, and the objects that they return, with the parameters of each method. Transports
 * are missing: only nodes call their methods, and `transportCompliance` tests those.
 */
import { MemoryLevel } from 'memory-level';
import { createElement } from 'react';
import { EMPTY } from 'rxjs';
import * as z from 'zod';
import * as Y from 'yjs';
import * as gossip from '../../src/gossip.ts';
import * as hearsay from '../../src/index.ts';
import type { Effect, Group, HearsayNode } from '../../src/index.ts';
import * as libp2p from '../../src/integrations/libp2p/index.ts';
import * as mqtt from '../../src/integrations/mqtt/index.ts';
import * as react from '../../src/integrations/react.ts';
import * as share from '../../src/integrations/share/index.ts';
import * as stores from '../../src/integrations/stores/index.ts';
import * as sim from '../../src/tools/sim/index.ts';
import * as testing from '../../src/tools/testing/index.ts';
import * as web from '../../src/tools/web/index.ts';
import * as yjs from '../../src/integrations/yjs/index.ts';
import { render, type Page } from '../support/react-page.ts';
import { anything, flag, openOptions, optional, options, payload, required, type Parameter } from './parameters.ts';

/** Ann's node with a `dir`, in a group with Bob. It has sent one message. */
export interface World {
  readonly node: HearsayNode;
  readonly group: Group;
  readonly bob: hearsay.PeerId;
  readonly dir: string;
  /** For whatever has to be closed after the test. */
  readonly later: (close: () => unknown) => void;
}

export interface Method {
  readonly parameters: readonly Parameter[];
  /** Makes the call where it is checked, such as in a handler or in a component. */
  readonly within?: (call: () => unknown) => unknown;
  /** A question may answer with this instead of throwing. */
  readonly denies?: { readonly answer: unknown };
}

export type Methods = Readonly<Record<string, readonly Parameter[] | Method>>;
export type Subject = (world: World) => Promise<readonly [object, Methods]>;

const marks = hearsay.defineMarks({ note: z.string() });
const keyed = hearsay.defineMarks({
  note: z.string(),
  offer: { schema: z.object({ id: z.string() }), key: 'id', ttlMs: 1 },
});
const bytes = required(Uint8Array.of(1));
const name = required('other');
const callback = required(() => true, 'function');
const agent = required({}, 'object', 'list', 'function', 'promise');
const note = required('hi', 'text');
const replica = { summary: () => 0, lacks: () => false, missing: () => undefined, merge: () => false };
const config = { hops: optional(), hear: optional(), tell: optional(), pass: flag };
const crossing = { filter: optional('function'), map: optional('function') };
/** Earlier releases read these options by their truthiness. */
const truthy = anything;
/** No type names these methods: hearsay calls them itself. */
const internal: readonly Parameter[] = [];
/** A name that only serves as a key. */
const key = required('other', 'text', 'number');
const asks = (answer: unknown, ...parameters: Parameter[]): Method => ({ parameters, denies: { answer } });

/** Effects are plain data. They are checked when a handler returns them. */
async function effects(node: HearsayNode): Promise<(...parameters: Parameter[]) => Method> {
  let make: () => unknown;
  const app = await node.run('effects', hearsay.withGossip({ onPoke: () => make() as Effect }, { marks: keyed }));
  const within = (call: () => unknown): Promise<void> => {
    make = call;
    return app.poke('make');
  };
  return (...parameters) => ({ parameters, within });
}

let page: Page | undefined;

/** Hooks run in a component. `useFile` returns its error. */
function hook(...parameters: Parameter[]): Method {
  const within = async (call: () => unknown): Promise<void> => {
    let error: unknown;
    const Component = (): null => {
      try {
        ({ error } = call() as { error?: unknown });
      } catch (thrown) {
        error = thrown;
      }
      return null;
    };
    page ??= await render(createElement('main'));
    await page.update(createElement(Component));
    if (error !== undefined) throw error as Error;
  };
  return { parameters, within };
}

const main: Subject = async ({ node, bob, dir }) => {
  const effect = await effects(node);
  const [path, peer, paths] = [required('/path'), required(bob), required(['/path'])];
  const topics = [required(await node.join({ name: 'one' })), required(await node.join({ name: 'two' }))];
  const transports = [new hearsay.MemoryNetwork().transport()];
  const start = {
    ...Object.fromEntries(['wait', 'storeForFriends', 'direct', 'discover'].map((field) => [field, flag])),
    ...Object.fromEntries(
      'dir name link announce relay storeForAnybody nearby overlay backup durability admins limits network password logger'
        .split(' ')
        .map((field) => [field, optional()]),
    ),
    bootstrap: optional('null'),
    keepers: optional('null'),
    clock: optional('null'),
    showCode: optional('function'),
    identity: required(hearsay.createIdentity()),
    store: required(new MemoryLevel()),
    listen: required(false, 'nothing'),
    transports: required(transports, 'nothing', 'null'),
  };
  const methods: Methods = {
    HearsayError: [],
    MemoryNetwork: [openOptions({ schedule: optional('function') })],
    bridge: [...topics, options(crossing)],
    configure: effect(required({ hops: 1 }, 'promise')),
    createIdentity: [],
    createNode: [options(start)],
    defineAgent: [required({}, 'object')],
    defineMarks: [required({})],
    fact: effect(paths, name, anything),
    forget: effect(name),
    identityFromSeed: [required(new Uint8Array(32))],
    isPeerId: asks(false, peer),
    kick: effect(paths, optional(), optional('text')),
    leave: effect(path, peer, name),
    openIdentity: [required(dir)],
    peerId: [peer],
    // Data for a peer are encoded later, and the `poke-ack` has the error.
    poke: effect(path, peer, name, name, anything),
    readConfig: [required(undefined)],
    refuse: effect(name),
    rest: effect(path),
    rtcTransport: [],
    save: effect(name, payload),
    roomOf: [optional('text')],
    tabNode: [options({ dir: name })],
    verifyAgent: asks(false, peer, name, bytes, required(new Uint8Array(64))),
    wait: effect(path, required(1)),
    watch: effect(path, peer, name, path),
    args: [required(z.string(), 'function')],
    handlers: [required({ say() {} }), required({ line: 'say' }), options({ waits: flag })],
    withGossip: [
      agent,
      options({ marks: required(marks), ...config, durable: flag, maxHops: optional(), pinConfig: flag }),
    ],
    wsTransport: [
      openOptions({
        tls: optional('object', 'null', 'text'),
        maxSockets: optional(),
        maxSocketsPerAddress: optional(),
        page: optional('function', 'null', 'text'),
        origins: optional('text'),
        proxies: optional('text'),
        onRefused: optional('function', 'null', 'text'),
      }),
    ],
  };
  return [hearsay, methods];
};

const groupOptions = {
  schema: optional('function'),
  latest: optional(),
  retention: options({ messages: optional(), bytes: optional() }),
  files: options({ load: optional(), quota: optional() }),
};

const app = {
  poke: [required('mark', 'text'), anything],
  peek: [required('/path', 'text')],
  watch: [required('/path', 'text')],
  close: [],
};
const sharingApp = { ...app, configure: [required({ hops: 1 }, 'promise')], explain: asks(undefined, name) };

const [offer, address] = [required('offer'), required('f'.repeat(64), 'text')];
const itemsApp = {
  items: [offer],
  items$: [offer],
  remove: [address],
  replies: [],
  reply: [address, required('note'), note],
  withdraw: [offer, key],
};

/** By the path of the import, as in `exports` of package.json. */
export const ENTRY_POINTS: Readonly<Record<string, Subject>> = {
  '.': main,
  './gossip': async (world) => {
    const [, methods] = await main(world);
    return [gossip, methods];
  },
  './yjs': async ({ group }) => [
    yjs,
    {
      HearsayProvider: [required(group), required(new Y.Doc()), optional('text', 'number')],
      openDoc: [required(group), optional('text', 'number')],
      whenSaved: [required(undefined)],
    },
  ],
  './react': async ({ node, group }) => [
    react,
    {
      useApp: hook(required(await node.run('plain', {})), callback, optional('function')),
      useUndo: hook(required(undefined)),
      useItems: hook(required(undefined)),
      useTextField: hook(required('', 'text'), callback),
      useFile: hook(required(group), required(await group.attach(Uint8Array.of(1)), 'nothing')),
      useGroup: hook(required(group)),
      useStatus: hook(required(undefined)),
      useShared: hook(required(undefined)),
    },
  ],
  './stores': async () => [
    stores,
    {
      zustandState: [required(['notes'], 'object')],
      reduxState: [callback, required(['notes'], 'object')],
      piniaState: [required({ notes: [] }, 'object'), optional('promise')],
      storageState: [required(['notes'], 'object')],
      shiftedIndex: [required('a', 'text'), required('b', 'text'), required(0)],
    },
  ],
  './libp2p': async ({ node }) => [
    libp2p,
    {
      bridgeGossipsub: [
        required(await node.join({ name: 'one' })),
        required({ services: { pubsub: { publish: () => undefined } } }),
        options({ name: optional('text'), filter: optional('function'), waitMs: optional() }),
      ],
      libp2pTransport: [required(undefined)],
    },
  ],
  './share': async () => [
    share,
    { share: [required({ name: 'todos', relay: 'wss://relay.example', keys: ['todos'] })] },
  ],
  './mqtt': async () => [mqtt, { mqttTransport: [required(['wss://broker.example'], 'object')] }],
  './web': async ({ node }) => [
    web,
    {
      friendPage: [required({}, 'object'), required({ writeHead: () => undefined, end: () => undefined })],
      showPage: [required(node), openOptions({ app: optional(), port: optional(), practise: flag })],
    },
  ],
  './sim': async () => [
    sim,
    {
      readEdgeList: [required('a b', 'text')],
      simulate: [
        required('overlay'),
        options(
          {
            nodes: required(4),
            messages: required(1),
            seed: required(1),
            shares: required([0.5]),
            latencyMs: required([1, 2]),
          },
          'nothing',
          'object',
        ),
      ],
      simulateApp: [options({ run: callback, people: required(3, 'nothing'), graph: optional(), seed: optional() })],
    },
  ],
  './testing': async () => [testing, { MemoryNetwork: [openOptions({ schedule: optional('function') })] }],
};

export const OBJECTS: Readonly<Record<string, Subject>> = {
  node: async ({ node, group }) => [
    node,
    {
      accept: [
        required(await group.invite()),
        openOptions({ as: optional(), bring: flag, wait: optional(), ...groupOptions }),
      ],
      close: [],
      group: [name, openOptions({ create: truthy, ...groupOptions })],
      join: [options({ name, bootstrap: optional(), hops: optional(), maxMessageBytes: optional(), repeat: flag })],
      links: [],
      metrics: [],
      rename: [name],
      run: [name, agent, options({ in: required(group) }, 'nothing', 'promise')],
      seen: [name],
    },
  ],
  'node.pals': async ({ node, bob }) => [
    node.pals,
    {
      block: [required(bob), openOptions({ forget: flag })],
      confirmTrust: [],
      forgotten: [],
      blocked: [],
      invite: [openOptions({ people: optional(), ttlMs: optional() })],
      isTrustLost: [],
      leeches: [],
      lists: [],
      meet: [required(bob), optional()],
      mutuals: [optional('text')],
      part: [required(bob), optional()],
      people: [optional('text')],
      placesLeft: [name],
      receipts: [],
      redeem: [name, openOptions({ wait: optional() })],
      targets: [optional('text')],
      unblock: [required(bob)],
      uninvite: [optional()],
      waiting: [],
    },
  ],
  'node.me': async ({ node, bob }) => [
    node.me,
    {
      backup: [openOptions({})],
      confirmRestore: [],
      link: [options({ confirm: callback })],
      remove: [required(bob), openOptions({})],
      revoke: [name],
    },
  ],
  'a seen-set': async ({ node }) => [node.seen('notes'), { replay: [], restore: [required(EMPTY)] }],
  'an app': async ({ node }) => [
    await node.run('plain', { onPoke: () => undefined, onWatch: () => undefined }),
    { ...app, peek: [optional('text')] },
  ],
  'an app with marks': async ({ node }) => [
    await node.run('notes', hearsay.withGossip({ onPoke: () => undefined }, { marks: keyed })),
    { ...sharingApp, ...itemsApp, publish: [required('note'), note, optional()] },
  ],
  'an app with events': async ({ node, bob }) => {
    const events = { note: z.string(), price: { schema: z.string(), reply: z.number() } };
    return [
      await node.run('shop', hearsay.withGossip({}, { events, presence: z.string() })),
      {
        ...sharingApp,
        ...itemsApp,
        publish: [required('note'), note, optional()],
        present: [note],
        ask: [required(bob), required('price'), note, options({ signal: optional() })],
      },
    ];
  },
  'a wrapped object': async ({ node }) => [
    await node.run('set', hearsay.withGossip(new Set<string>(), { methods: { add: String }, hops: 1 })),
    sharingApp,
  ],
  'an object in place': async ({ node }) => [
    await node.run(
      'set',
      hearsay.withGossip(new Set<string>(), {
        methods: { add: z.string() },
        reset: () => 0,
        existing: 'discard',
        inPlace: true,
        hops: 1,
      }),
    ),
    { ...sharingApp, saved: [] },
  ],
  'an app in a group': async ({ node, group }) => [
    await node.run('notes', hearsay.withGossip({ onPoke: () => undefined }, { marks }), { in: group }),
    { ...sharingApp, ...itemsApp, peek: [optional('text')], publish: [required('note'), note, optional()] },
  ],
  'the calls of a wrapped object': async ({ node }) => [
    (await node.run('set', hearsay.withGossip(new Set<string>(), { methods: { add: z.string() }, hops: 1 }))).call,
    { add: [note] },
  ],
  marks: async ({ node }) => {
    const effect = await effects(node);
    const mark = required('note');
    return [
      marks,
      {
        // Its data are encoded for the subscriber that gets them.
        answer: effect(mark, anything),
        decode: internal,
        encode: [mark, note],
        has: asks(false, mark),
        revoked: asks(undefined, required('/~/gossip/gossip'), required({ type: 'kick' })),
        heard: asks(undefined, required('/~/gossip/gossip'), required({ type: 'kick' })),
        invent: effect(mark, note, optional()),
        ended: asks(undefined, required('/~/gossip/gossip'), required({ type: 'kick' })),
        remove: effect(...itemsApp.remove),
        reply: effect(...itemsApp.reply),
        withdraw: effect(...itemsApp.withdraw),
      },
    ];
  },
  'a group': async ({ group, bob }) => [
    group,
    {
      attach: [bytes, options({ name: optional('text'), type: optional('text') }, 'object', 'null')],
      close: [],
      edit: [required(group.history[0]!.id), payload],
      file: [required(undefined)],
      invite: [openOptions({ people: optional(), device: truthy })],
      follow: [required(bob)],
      handOver: [required(bob), openOptions({ now: flag })],
      leave: [openOptions({ everywhere: flag, now: flag, successor: optional('null') })],
      markRead: [],
      moveTo: [required(undefined)],
      mute: [required(bob), truthy, openOptions({ everywhere: flag })],
      placesLeft: [name],
      remove: [required(bob), openOptions({ now: flag })],
      upgrade: [],
      send: [payload, openOptions({ ephemeral: flag })],
      setInviters: [required('admins'), openOptions({ now: flag })],
      setRole: [required(bob), required('reader'), openOptions({ now: flag })],
      share: [key, required(replica)],
      show: [required('hi', 'nothing', 'null', 'number', 'text', 'flag')],
      showOlder: [optional()],
      takeBack: [name],
      takeOver: [openOptions({ now: flag })],
      uninvite: [optional()],
    },
  ],
  'shared data': async ({ group }) => [group.share('other', replica), { changed: [] }],
  'a file': async ({ group }) => {
    const load = [openOptions({ signal: optional() })];
    return [
      group.file(await group.attach(Uint8Array.of(1))),
      { blob: load, delete: [], path: load, stop: [], stream: [openOptions({ from: optional() })], url: load },
    ];
  },
  'a topic': async ({ node }) => [
    await node.join({ name: 'one' }),
    {
      backlog: internal,
      publishCopy: internal,
      feedFrom: internal,
      gossip: [bytes],
      leave: [],
      sharesWith: internal,
      subscribe: [],
    },
  ],
  'a subscription': async ({ node }) => [
    (await node.join({ name: 'one' })).subscribe(),
    { close: [], end: internal, next: [], push: internal, return: [] },
  ],
  bridge: async ({ node }) => [
    hearsay.bridge,
    {
      both: [
        required(await node.join({ name: 'one' })),
        required(await node.join({ name: 'two' })),
        options({ there: options(crossing), back: options(crossing) }),
      ],
    },
  ],
  'a bridge': async ({ node }) => [
    hearsay.bridge(await node.join({ name: 'one' }), await node.join({ name: 'two' })),
    { close: [] },
  ],
  'an identity': async () => [hearsay.createIdentity(), { sign: [required(Uint8Array.of(1), 'text')] }],
  'a network in memory': async () => {
    return [
      new hearsay.MemoryNetwork(),
      { cut: [key, key], stall: [key], transport: [optional('text', 'number')], unstall: [key] },
    ];
  },
  'a Yjs provider': async ({ group }) => {
    const event = required('sync', 'text');
    return [
      new yjs.HearsayProvider(group, new Y.Doc()),
      {
        connect: [],
        destroy: [],
        disconnect: [],
        emit: [anything, anything],
        off: [anything, anything],
        on: [event, callback],
        once: [event, callback],
      },
    ];
  },
  'a simulation': async ({ later }) => {
    const simulation = await sim.simulateApp({
      people: 3,
      run: (node) => node.run('notes', hearsay.withGossip({}, { marks })),
    });
    later(() => simulation.close());
    return [
      simulation,
      {
        away: [required(0)],
        back: [],
        close: [],
        heard: [anything],
        open: internal,
        pass: [required(1)],
        until: [required(undefined, 'promise')],
      },
    ];
  },
};
