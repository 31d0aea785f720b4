/** How a picture learns of the way of an app's messages. */
import { expect, test } from '@jest/globals';
import { NEVER, Subject } from 'rxjs';
import type { PeerId, Rumor, RumorId, Trace } from '../../../src/index.ts';
import { GossipAppObserver, type ShownApp } from '../../../src/tools/web/gossip-app-observer.ts';
import type { PageUpdate } from '../../../src/tools/web/page-protocol.ts';
import { ViewModel } from '../../../src/tools/web/view-model.ts';

const ANN = 'a'.repeat(64) as PeerId;
const ID = 'c'.repeat(64) as RumorId;
const peer = (n: number): PeerId => n.toString(16).padStart(64, '0') as PeerId;

test.each([
  { name: 'a friend who sends a message 5,000 times is one hop', friends: 1, hops: 1 },
  { name: 'of 5,000 hops before a message itself, 1,000 are remembered', friends: 5_000, hops: 1_000 },
])('$name', ({ friends, hops }) => {
  const [trace$, received$] = [new Subject<Trace>(), new Subject<Rumor>()];
  const app = {
    name: 'notes',
    config$: NEVER,
    events$: NEVER,
    published$: NEVER,
    trace$,
    received$,
    explain: () => undefined,
    poke: () => Promise.resolve(),
  } satisfies ShownApp;
  const picture = new ViewModel({ me: { id: ANN, name: 'Ann', devices: [] }, app: 'notes', canPractise: false });
  const follower = new GossipAppObserver(ANN, app, picture, false);
  const lines: PageUpdate[] = [];
  picture.read((line) => lines.push(line));
  const came = (n: number): void =>
    trace$.next({ type: 'came', idStart: ID.slice(0, 32), peer: peer(n % friends), hops: 1, isCopy: n > 0 });
  for (let n = 0; n < 5_000; n += 1) came(n);
  received$.next({ id: ID, mark: 'note', data: 'hello', hops: 1, src: peer(0) });
  came(4_999);
  follower.close();
  expect(lines.slice(1, 2)).toMatchObject([{ is: 'message', message: { text: 'hello', mine: false } }]);
  expect(lines.slice(2)).toHaveLength(hops);
});
