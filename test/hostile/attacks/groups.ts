/** A member of a group who turns against the others. */
import { randomBytes } from 'node:crypto';
import { Member } from '../client/member.ts';
import { newKeys } from '../client/noise.ts';
import { encode } from '../client/payload.ts';
import { attack, PATIENCE_MS, times, type Attack, type Start, type Target } from './attack.ts';

const OWN = 20;
/** Rumors in one message: no more than 1 MiB. */
const AT_ONCE = 15;
const FAR = 2 ** 50;

interface Circle {
  readonly ann: Target;
  readonly bob: Target;
  readonly mallory: Member;
  /** The number under which Ann hears her. */
  readonly sub: number;
}

/** Ann has written to her group. Bob and Mallory are in it. */
async function circle(start: Start): Promise<Circle> {
  const [ann, bob] = [await start('ann', {}), await start('bob', {})];
  const link = await ann.openGroup();
  for (let n = 0; n < OWN; n += 1) await ann.tellGroup(`ann ${n}`);
  await bob.joinGroup(link);
  const mallory = await Member.accept(await ann.openGroup(), 'Mallory');
  return { ann, bob, mallory, sub: await mallory.peer.heardOn(mallory.topic) };
}

/** How many of Ann's messages both of them have, old and new. */
async function kept({ ann, bob }: Circle): Promise<number> {
  await ann.tellGroup('ann afterwards');
  return Math.min(await ann.groupHas('ann', OWN + 1, PATIENCE_MS), await bob.groupHas('ann', OWN + 1, PATIENCE_MS));
}

interface Flood {
  readonly messages: number;
  readonly bytes: number;
}

export const floodedGroup: Attack = attack<Flood>(
  'A member of a group writes without end',
  // Devices keep 10,000 messages and 16 MiB.
  { small: { messages: 330, bytes: 55_000 }, full: { messages: 12_000, bytes: 100 } },
  async (start, { messages, bytes }) => {
    const all = await circle(start);
    const { mallory, sub } = all;
    const make = (n: number): Buffer =>
      mallory.rumor('said', mallory.signed([n, Date.now(), randomBytes(bytes), '', n]));
    for (let from = 1; from <= messages; from += AT_ONCE)
      await mallory.publish(
        sub,
        times(Math.min(AT_ONCE, messages + 1 - from), (n) => make(from + n)),
      );
    const count = await kept(all);
    await mallory.peer.close();
    return {
      held: count === OWN + 1,
      load: `${messages.toLocaleString('en')} messages`,
      result: `the others keep ${count} of ${OWN + 1}`,
      limit: `${OWN + 1}`,
    };
  },
);

interface Wreck {
  readonly fakes: number;
}

export const wreckedGroup: Attack = attack<Wreck>(
  'A member of a group makes up members, heartbeats and summaries',
  { small: { fakes: 100 }, full: { fakes: 2_000 } },
  async (start, { fakes }) => {
    const all = await circle(start);
    const { ann, bob, mallory, sub } = all;
    const { peer } = mallory;
    // Without a name, people go by the first digits of their id.
    const others = [await ann.id(), await bob.id()].map((id) => id.slice(0, 8));
    const keys = times(fakes, () => newKeys('ed25519'));
    // Members of hers, in answer to the question what they are.
    const place = await mallory.place();
    const adds = keys.map(({ id }, n) =>
      mallory.signed({ type: 'add', place, count: n + 1, device: id.toString('hex'), isOwn: false, name: 'fake' }),
    );
    await peer.send(mallory.sync({ type: 'have', summaries: { roll: ['0'.repeat(32)] } }));
    await mallory.asked('roll');
    await mallory.give('roll', encode(adds));
    // Heartbeats, and messages with huge numbers and dates.
    await mallory.publish(
      sub,
      keys.map((key) => mallory.rumor('now', mallory.signed(['here', Date.now(), { high: FAR, status: null }], key))),
    );
    await mallory.publish(sub, [mallory.rumor('said', mallory.signed([FAR, FAR, 'from far away', '', FAR]))]);
    // Summaries of logs that nobody has, and garbage for whoever asks.
    for (let n = 0; n < fakes / 10; n += 1)
      await peer.send(
        mallory.sync({
          type: 'have',
          summaries: { log: Object.fromEntries(times(500, () => [randomBytes(32).toString('hex'), [0, FAR]])) },
        }),
      );
    await peer.settled();
    const count = await kept(all);
    const people = await ann.people(2, PATIENCE_MS);
    await peer.close();
    const areOnline = others.every((name) => people.online.includes(name));
    return {
      held: count === OWN + 1 && areOnline && people.all <= 3 + 32,
      load: `${fakes.toLocaleString('en')} of each`,
      result: `${count} of ${OWN + 1} messages; ${people.all - 3} made-up people; the others ${areOnline ? 'see' : 'do not see'} each other`,
      limit: `${OWN + 1}; 32; they do`,
    };
  },
);
