/** No record in RAM says "seen" or "delivered" before the disk does. */
import { describe, expect, jest, test } from '@jest/globals';
import { concatMap } from 'rxjs';
import { save, wait, type Bowl, type Message } from '../../../src/index.ts';
import { TurnScheduler } from '../../../src/runtime/host/turn-scheduler.ts';
import { turn } from '../../support/until.ts';
import { circleOf, lines, OPEN, printed, type Disk, type Person, type Program, type Scene } from './circle.ts';

const savedLines = ({ saved }: Bowl) => (saved.get('lines') ?? []) as string[];
const append = (text: string, bowl: Bowl) => save('lines', [...savedLines(bowl), text]);
const SAVER: Program = { agent: { onPeek: (_path, bowl) => savedLines(bowl) } };

/** Holds up the next write, which then fails or succeeds. */
function holdNextWrite(disk: Disk) {
  let end!: (error?: Error) => void;
  const ended = new Promise<void>((resolve, reject) => (end = (error) => (error ? reject(error) : resolve())));
  const begun = new Promise<void>((resolve) => {
    disk.beforeWrite = () => ((disk.beforeWrite = undefined), resolve(), ended);
  });
  return { begun, end };
}

async function turns(count = 20): Promise<void> {
  for (let done = 0; done < count; done += 1) await turn();
}

/** Fills the disk while the handler runs for this line. */
const fillingAt = (line: string, who: () => Person) => {
  let hasFilled = false;
  return (text: string): void => {
    if (text === line && !hasFilled) who().disk.isFull = hasFilled = true;
  };
};

describe('a message whose delivery could not be written', () => {
  test('comes again, and is in the saved state once', async () => {
    const fill: (text: string) => void = fillingAt('line 2', () => bob);
    const handle = (text: string, bowl: Bowl) => (fill(text), append(text, bowl));
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', {
      all: { form: 'agent' },
      bob: { ...SAVER, handle },
    });
    await ann.say(lines(5));
    await circle.pass(3_000);
    bob.disk.isFull = false;
    await circle.pass(5_000);
    expect(bob.app.peek('/')).toEqual(lines(5));
  });

  test('is handed back in `operator-dropped` if `incoming` has delayed it, since it cannot come again', async () => {
    const fill: (text: string) => void = fillingAt('line 0', () => bob);
    const handle = (text: string, bowl: Bowl) => (fill(text), append(text, bowl));
    const incoming = concatMap(async (one: Message) => (await circle.nap(2_000), one));
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', {
      all: { form: 'agent' },
      bob: { ...SAVER, handle, incoming },
    });
    await ann.say(lines(1));
    await circle.pass(5_000);
    bob.disk.isFull = false;
    await circle.pass(5_000);
    expect(bob.app.peek('/')).toEqual([]);
    expect(bob.named('operator-dropped')).toMatchObject([{ count: 1, value: [{ mark: 'line', data: 'line 0' }] }]);
  });

  test('reaches `received$` once', async () => {
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', { all: { form: 'bare' } });
    // The first write has the message, and the second its delivery.
    const { writes } = bob.disk;
    bob.disk.beforeWrite = () => (bob.disk.isFull = bob.disk.writes === writes + 2);
    await ann.say('hello');
    await circle.pass(5_000);
    expect([bob.heard, bob.told('store-failed')]).toEqual([['hello'], ['1']]);
  });

  test('takes the deliveries with it that ran during its write, since they have read its changes', async () => {
    let write: ReturnType<typeof holdNextWrite> | undefined;
    const handle = async (text: string, bowl: Bowl) => {
      if (text === 'line 0') write ??= holdNextWrite(bob.disk);
      else if (bob.named('store-failed').length === 0) {
        await write!.begun;
        // The write fails after this event has ended, and before the turn that would write it.
        setImmediate(() => write!.end(new Error('No space left on device')));
      }
      return append(text, bowl);
    };
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', {
      all: { form: 'agent' },
      bob: { ...SAVER, handle },
    });
    await ann.say(lines(2));
    await circle.pass(10_000);
    expect([bob.app.peek('/'), bob.told('store-failed')]).toEqual([lines(2), ['1']]);
  });
});

describe('a message whose delivery is being written', () => {
  test.each(['app', 'node'] as const)('reaches `received$` if the %s closes meanwhile', async (which) => {
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', {
      all: { form: 'bare' },
      bob: { limits: { closeTimeoutMs: 1_000 } },
    });
    let closing: Promise<void> | undefined;
    const { writes } = bob.disk;
    // The first write has the message, and the second its delivery. A node's close first drains for a second.
    bob.disk.beforeWrite = () => {
      if (bob.disk.writes !== writes + 2) return undefined;
      closing = bob[which].close();
      return circle.nap(1_500);
    };
    await ann.say('hello');
    await circle.pass(5_000);
    await closing;
    expect([closing !== undefined, bob.heard]).toEqual([true, ['hello']]);
  });

  test('reaches `received$` if a subscriber closes the app on an earlier message of the same write', async () => {
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', { all: { form: 'bare' } });
    bob.app.received$.subscribe(() => void bob.app.close());
    await ann.say(lines(5));
    await circle.pass(2_000);
    await bob.close();
    await bob.start();
    await circle.pass(2_000);
    expect(bob.heard).toEqual(lines(5));
  });
});

describe('a publication whose write has failed', () => {
  test('rejects, and arrives when it is repeated', async () => {
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', { all: { form: 'agent' } });
    ann.disk.isFull = true;
    await expect(ann.say('hello')).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
    ann.disk.isFull = false;
    await ann.say('hello');
    await circle.pass(20_000);
    expect(bob.heard).toEqual(['hello']);
  });

  test('is not `known` to a topic', async () => {
    const { circle, ann, bob }: Scene = await circleOf('bob~ann');
    const join = ({ node }: Person) => circle.until(node.join({ name: 'news' }));
    const [atAnn, atBob] = [await join(ann), await join(bob)];
    await circle.pass(10_000);
    const first = atBob.subscribe()[Symbol.asyncIterator]().next();
    ann.disk.isFull = true;
    await circle.until(atAnn.gossip(Uint8Array.of(7)).catch(() => undefined));
    ann.disk.isFull = false;
    expect(await circle.until(atAnn.gossip(Uint8Array.of(7)))).toMatchObject({ accepted: true });
    expect((await circle.until(first)).value).toEqual(Uint8Array.of(7));
  });
});

test('an app takes no turns while its changes wait for a write', async () => {
  const { circle, ann, bob }: Scene = await circleOf('ann-bob', { bob: { handle: () => circle.nap(5_000) } });
  await ann.say('slow');
  await circle.pass(2_000);
  const write = holdNextWrite(bob.disk);
  const first = bob.app.publish('line', 'first');
  await write.begun;
  const second = bob.app.publish('line', 'second');
  circle.clock.advance(5_000);
  await turns();
  const schedule = jest.spyOn(TurnScheduler.prototype, 'schedule');
  await turns();
  const taken = schedule.mock.calls.length;
  schedule.mockRestore();
  write.end();
  await circle.until(Promise.all([first, second]));
  await circle.pass(2_000);
  expect([taken, bob.heard, ann.heard]).toEqual([0, ['slow'], ['first', 'second']]);
});

describe('a publication that has resolved survives a kill before the next write', () => {
  /** Lets no write follow the one that resolves the call. */
  async function killAfter(ann: Person, call: Promise<unknown>, until: (work: Promise<unknown>) => Promise<unknown>) {
    await until(call.then(() => (ann.disk.isFull = true)));
    await ann.kill();
    await ann.start();
  }

  test('if it was made while an earlier message waited for the disk', async () => {
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', { all: { form: 'agent' } });
    const write = holdNextWrite(ann.disk);
    void ann.app.configure({ hops: 3 });
    await write.begun;
    void ann.app.publish('line', 'first');
    await turns();
    const second = ann.app.publish('line', 'second');
    await turns();
    write.end();
    await killAfter(ann, second, (work) => circle.until(work));
    await circle.pass(30_000);
    expect(bob.heard).toEqual(['first', 'second']);
  });

  test('if it shares its write with the retry of a failed one', async () => {
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', { all: { form: 'agent' } });
    ann.disk.isFull = true;
    await bob.say('from Bob');
    await circle.pass(500);
    ann.disk.isFull = false;
    await killAfter(ann, ann.app.publish('line', 'from Ann'), (work) => work);
    await circle.pass(30_000);
    expect(bob.heard).toEqual(['from Ann']);
  });
});

describe('a disk that stays full for a minute', () => {
  test('runs a handler once more for its message, when the disk works again', async () => {
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', { bob: { handle: fillingAt('hello', () => bob) } });
    await ann.say('hello');
    await circle.pass(60_000);
    expect(bob.heard).toEqual(['hello']);
    bob.disk.isFull = false;
    await circle.pass(3_000);
    expect(bob.heard).toEqual(['hello', 'hello']);
  });

  test('does the same for a timer', async () => {
    let wakes = 0;
    const agent = { onPoke: () => wait('/soon', 2_000), onWake: () => void (wakes += 1) };
    const { circle, ann } = await circleOf('ann', { ann: { form: 'agent', agent } });
    await circle.until(ann.app.poke('set'));
    ann.disk.isFull = true;
    await circle.pass(60_000);
    expect(wakes).toBe(1);
    ann.disk.isFull = false;
    await circle.pass(10_000);
    expect(wakes).toBe(2);
  });

  test('repeats a handler ever more rarely if it has room for small writes only', async () => {
    const handle = () => save('photo', new Uint8Array(50_000));
    const { circle, ann, bob }: Scene = await circleOf('ann-bob', { all: { form: 'agent' }, bob: { handle } });
    bob.disk.beforeWrite = (bytes) => (bob.disk.isFull = bytes > 10_000);
    await ann.say('hello');
    await circle.pass(60_000);
    expect(bob.heard.length).toBeGreaterThan(2);
    expect(bob.heard.length).toBeLessThanOrEqual(8);
  });

  test('is printed once, with what to do, since the calls of a sending method cannot reject', async () => {
    const { circle, ann } = await circleOf('ann-bob');
    ann.disk.isFull = true;
    for (const line of lines(10)) {
      ann.send(line);
      await circle.pass(6_000);
    }
    expect(printed).toEqual([expect.stringMatching(/`store-failed`.*disk is full.*repeat the calls/)]);
  });
});

describe('a stranger who connects while a change of blocks waits for a write that fails', () => {
  async function afterFailed(change: 'block' | 'unblock') {
    const { circle, ann, bob }: Scene = await circleOf('bob~ann', { all: OPEN });
    if (change === 'unblock') await circle.until(ann.node.pals.block(bob.id));
    await bob.close();
    ann.disk.beforeWrite = async () => {
      ann.disk.beforeWrite = undefined;
      await circle.nap(5_000);
      throw new Error('No space left on device');
    };
    const failure = ann.node.pals[change](bob.id).catch(({ code }: { code: string }) => code);
    await bob.start();
    expect(await circle.until(failure)).toBe('HEARSAY_STORE_FAILED');
    await circle.pass(30_000);
    await Promise.all([ann.say('of Ann'), bob.say('of Bob')]);
    await circle.pass(30_000);
    printed.length = 0;
    return { blocked: ann.node.pals.blocked().length, heard: [...ann.heard, ...bob.heard] };
  }

  test('is heard and told after a failed block', async () => {
    expect(await afterFailed('block')).toEqual({ blocked: 0, heard: ['of Bob', 'of Ann'] });
  });

  test('stays shut out after a failed unblock', async () => {
    expect(await afterFailed('unblock')).toEqual({ blocked: 1, heard: [] });
  });
});
