/** A hall without `inPlace`, whose `book` takes the money before it throws. */
import { withGossip, type AgentEvent, type ObjectApp } from '../../../../src/index.ts';
import type { Device } from '../../groups/support/timed.ts';
import type { pairIn } from './pair.ts';

type Pair = Awaited<ReturnType<typeof pairIn>>;

export interface HallSetup {
  readonly isAsync?: boolean;
  readonly hasSnapshot?: boolean;
  readonly inPlace?: boolean;
  /** `withGossip` of the device's release. */
  readonly wrap?: typeof withGossip;
}

export async function hallAt({ world, run }: Pair, device: Device, setup: HallSetup = {}) {
  const { isAsync = false, hasSnapshot = false, inPlace = false, wrap = withGossip } = setup;
  const hall = { paid: [] as string[], runs: 0 };
  const book = (seat: string): void => {
    hall.runs += 1;
    hall.paid.push(seat);
    if (hall.paid.indexOf(seat) < hall.paid.length - 1) throw new Error('taken');
  };
  const snapshot = { save: () => hall.paid, load: (paid: string[]) => void (hall.paid = paid) };
  const agent = wrap(
    { book: isAsync ? (seat: string) => Promise.resolve(seat).then(book) : book },
    {
      methods: { book: String },
      reset: () => void (hall.paid = []),
      adopt: () => [],
      hops: 1,
      ...(hasSnapshot && { snapshot }),
      ...((inPlace && { inPlace }) as object),
    },
  );
  const app = (await run(device, agent)) as unknown as ObjectApp<{ book: typeof String }>;
  const [events, marks, shown] = [[] as AgentEvent[], new Set<string>(), [] as string[][]];
  app.events$.subscribe((event) => events.push(event));
  for (const rumors$ of [app.published$, app.received$]) rumors$.subscribe(({ mark }) => marks.add(mark));
  app.changed$.subscribe(() => shown.push([...hall.paid]));
  const bookAll = (seats: readonly string[]) => world.until(Promise.all(seats.map((seat) => app.call.book(seat))));
  return Object.assign(hall, { app, events, marks, shown, bookAll });
}
