/** A chat beside the app, whose `outgoing` joins the lines of a moment. Some are private, and `tell` may narrow. */
import { bufferTime, filter, groupBy, map, mergeMap, pipe, type OperatorFunction } from 'rxjs';
import { withGossip } from '../../../../src/wrapper/with-gossip.ts';
import { machine } from '../../machine/machine.ts';
import { MINUTE, SECOND, type Step } from '../history.ts';
import type { Device } from './device.ts';

const WINDOW_MS = 5 * SECOND;

interface Lines {
  readonly texts: readonly string[];
  readonly reader?: string;
}

interface Event {
  readonly mark: 'lines';
  readonly data: Lines;
}

const events = {
  lines: {
    schema: (data: unknown) => data as Lines,
    audience: ({ reader }: Lines) => (reader === undefined ? {} : { to: [{ person: reader }] }),
  },
};

const joined = (envelopeOf: (first: Event) => object) =>
  pipe(
    filter((batch: Event[]) => batch.length > 0),
    map((batch) => ({
      ...envelopeOf(batch[0]!),
      data: { ...batch[0]!.data, texts: batch.flatMap(({ data }) => data.texts) },
    })),
  );

/** Only the manual's `groups` keeps private lines apart. */
const OPERATORS: Readonly<Record<NonNullable<Step['batching']>, OperatorFunction<Event, object>>> = {
  groups: pipe(
    groupBy(({ data }) => data.reader),
    mergeMap((group$) => group$.pipe(bufferTime(WINDOW_MS))),
    joined((first) => first),
  ),
  spreads: pipe(
    bufferTime(WINDOW_MS),
    joined((first) => first),
  ),
  rebuilds: pipe(
    bufferTime(WINDOW_MS),
    joined(({ mark }) => ({ mark })),
  ),
};

/** Each line reaches only its readers, and reaches them unless its author is told. */
export async function batch(device: Device, { batching = 'groups', whom, andBack }: Step): Promise<unknown> {
  const { world, phone, node } = device;
  const { ledger } = world;
  const isFriend = (one: Device, other: Device): boolean =>
    one.node.pals.mutuals().includes(other.id) && !one.node.pals.blocked().includes(other.id);
  const friends = world.devices.filter(
    (one) => one.isOn && node.peers.includes(one.id) && isFriend(one, device) && isFriend(device, one),
  );
  if (friends.length === 0 || [device, ...friends].some(({ disk, uplink }) => disk.mayFail || !uplink.isGood))
    return false;

  const chat = `batches-${ledger.tick()}`;
  const run = (one: Device, options?: object) => one.call(one.node.run(chat, withGossip({}, { events, ...options })));
  const app = await run(device, { outgoing: OPERATORS[batching] });
  const apps = [app];
  const losses: string[] = [];
  const isReader = (peer: string | undefined): boolean => peer === undefined || friends.some(({ id }) => id === peer);
  app.events$.subscribe(
    ({ name, peer }) => (name === 'failed' || (name === 'stranded' && isReader(peer))) && losses.push(name),
  );
  /** The readers that each line has yet to reach. */
  const due = new Map<string, Set<Device>>();
  for (const friend of friends) {
    const theirs = await run(friend);
    apps.push(theirs);
    theirs.received$.subscribe(({ data }) => {
      for (const text of (data as Lines).texts)
        if (!due.get(text)?.delete(friend)) ledger.broke('audience', `${friend.name} gets the batched ${text}`);
    });
  }
  await machine.time.pass(SECOND);

  const write = (text: string, readers: readonly Device[], reader?: string): Promise<unknown> => {
    due.set(text, new Set(readers));
    return app.publish('lines', { texts: [text], ...(reader && { reader }) });
  };
  const confidant = friends.find((one) => one.phone.person === whom);
  const calls = [write('first', friends)];
  if (confidant !== undefined) calls.push(write('secret', [confidant], confidant.id));
  // An output without an origin has the readers of its own moment.
  const narrows = andBack === true && batching !== 'rebuilds';
  if (narrows)
    calls.push(app.configure({ tell: { label: 'nobody' } }), write('aside', []), app.configure({ tell: 'mutuals' }));
  await device.call(Promise.all([...calls, write('last', friends)]));

  const isOver = (): boolean => [...due.values()].every(({ size }) => size === 0);
  await world.until(() => isOver() || losses.length > 0, MINUTE);
  await machine.time.pass(WINDOW_MS);
  // A crash ends the chat, and no later start reports what it held.
  if (!device.isOn) return false;
  if (!isOver() && losses.length === 0) ledger.broke('accounted', `A batch of ${phone.name} is lost without an event`);
  if (!narrows && (confidant === undefined || batching === 'groups') && losses.length > 0)
    ledger.broke('no-needless-loss', `${phone.name} is told ${losses[0]} of a batch with one audience`);
  return device.call(Promise.all(apps.map((one) => one.close())));
}
