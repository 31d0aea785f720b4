/** What a running node does for a command that waits for its user. */
import { expect, test } from '@jest/globals';
import { BehaviorSubject, NEVER, startWith, Subject, takeUntil } from 'rxjs';
import type { HearsayNode, Me, NearbyPerson } from '../../../src/index.ts';
import { DeviceLinkPrompts, type DeviceLinkUpdate } from '../../../src/extensions/control/device-link-prompts.ts';
import { NearbyPeopleSearch } from '../../../src/extensions/control/nearby-people-search.ts';

type Devices = Me['devices'];

/** Whether it has settled before the next turn of the event loop. */
async function isDone(promise: Promise<unknown>): Promise<boolean> {
  const later = new Promise((resolve) => setImmediate(resolve, 'later'));
  return (await Promise.race([promise.catch(() => 'failed'), later])) !== 'later';
}

test('a yes to a new device is answered once the device is here, or nobody waits any more', async () => {
  const [laptop, phone] = ['laptop', 'phone'].map((name) => ({ id: name, name, isThis: false, online: true }));
  const devices$ = new BehaviorSubject([laptop] as unknown as Devices);
  let asked = 0;
  const linking = new DeviceLinkPrompts({
    link: ({ confirm }) => {
      asked += 1;
      void confirm({ name: 'phone', code: String(asked) });
      return Promise.resolve('hearsay:link');
    },
    devices$,
    get devices() {
      return devices$.value;
    },
  });
  const news: DeviceLinkUpdate[] = [];
  const [first, second] = [linking.open(), linking.open()].map((news$) => news$.subscribe((one) => news.push(one)));
  expect(news.map(({ type }) => type)).toEqual(['newcomer', 'newcomer']);

  const yes = linking.answer({ code: '1', isOurs: true });
  devices$.next([laptop, { ...phone, online: false }] as unknown as Devices);
  expect(await isDone(yes)).toBe(false);
  devices$.next([laptop, phone] as unknown as Devices);
  expect(await isDone(yes)).toBe(true);
  first!.unsubscribe();

  const alone = linking.answer({ code: '2', isOurs: true });
  expect(await isDone(alone)).toBe(false);
  second!.unsubscribe();
  await expect(alone).rejects.toThrow();
});

test('somebody whom the user greeted cannot be accepted after the search', async () => {
  const ended = new Subject<void>();
  const accepted: string[] = [];
  const bob = {
    id: '1',
    name: 'Bob',
    greet: () => Promise.resolve({ peer: 'bob', code: '123456', accept: async () => void accepted.push('bob') }),
  } as unknown as NearbyPerson;
  const search = new NearbyPeopleSearch({
    nearby$: NEVER.pipe(startWith([bob]), takeUntil(ended)),
  } as unknown as HearsayNode);
  await search.greet('1');
  ended.next();
  await expect(search.accept('bob')).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
  await search.greet('1');
  await search.accept('bob');
  expect(accepted).toEqual(['bob']);
});
