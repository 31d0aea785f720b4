// A part of delivery.js. Four daemons befriend each other while they write, change `tell`, labels and blocks, run as
// short scripts, and are killed. Then one replaces its phone. Each call must reach each friend who is entitled to it,
// or a later event must count it. A call that nobody's choice has touched since must arrive, and no other may.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../../bench/lib/free-port.js';
import { Daemon, untilQuiet } from './delivery-scene.js';

const NAMES = ['ann', 'bob', 'cat', 'dan'];
const [ROUNDS, ROUND_MS] = [40, 150];
const LABEL = 'family';
/** These describe messages that still wait. */
const WAITING = ['closed', 'closed-unheard', 'overdue'];

/** A daemon, with the choices that its user has made. */
class User extends Daemon {
  ids = [];
  added = new Set();
  labelled = new Set();
  blocked = new Set();
  isNarrow = false;
  /** By reader, each call with whether the reader was entitled to it, and whether that has held since. */
  written = new Map();

  get id() {
    return this.ids.at(-1);
  }

  async open(backup) {
    const id = this.child === undefined ? await this.start(backup) : this.id;
    if (id !== this.id) this.ids.push(id);
  }

  tells(reader) {
    return this.added.has(reader) && !this.blocked.has(reader) && (!this.isNarrow || this.labelled.has(reader));
  }

  reaches(reader) {
    return this.tells(reader) && !reader.blocked.has(this);
  }

  async write(users) {
    const call = { number: (this.calls += 2), atMs: Date.now() };
    await this.ask('ban', `${this.name} ${call.number}`);
    for (const reader of users.filter((one) => one !== this)) {
      const duty = { ...call, isTold: this.tells(reader), isDue: this.reaches(reader), isUntouched: true };
      this.written.set(reader, [...(this.written.get(reader) ?? []), duty]);
    }
  }
}

function noteChoices(users) {
  for (const author of users)
    for (const [reader, duties] of author.written)
      if (!author.reaches(reader)) for (const duty of duties) duty.isUntouched = false;
}

function toggled(set, member) {
  return !set.delete(member) && set.add(member).has(member);
}

/** Each new friend is written to at once, while the other side has yet to answer. */
async function befriend(users) {
  const [ann, bob, cat, dan] = users;
  for (const [one, other] of [
    [ann, bob],
    [cat, dan],
    [ann, cat],
  ]) {
    const link = await other.ask('invite');
    await other.stop('SIGTERM');
    await one.ask('redeemLater', link);
    one.added.add(other);
    await one.write(users);
    await other.open();
    while (!(await other.ask('pals', ['mutuals'])).includes(one.id)) await sleep(100);
    other.added.add(one);
    await other.write(users);
  }
  for (const pair of [
    [bob, cat],
    [ann, dan],
    [bob, dan],
  ])
    for (const [one, other] of [pair, pair.toReversed()]) {
      await one.ask('pals', ['meet', other.id]);
      one.added.add(other);
      await one.write(users);
    }
}

const CHANGES = {
  tell(user) {
    user.isNarrow = !user.isNarrow;
    return user.ask('configure', { tell: user.isNarrow ? { label: LABEL } : 'mutuals' });
  },
  label: (user, other) => user.ask('pals', [toggled(user.labelled, other) ? 'meet' : 'part', other.id, [LABEL]]),
  block: (user, other) => user.ask('pals', [toggled(user.blocked, other) ? 'block' : 'unblock', other.id]),
  kill: (user) => user.stop('SIGKILL'),
  async script(user, _other, users) {
    await user.stop('SIGTERM');
    await user.open();
    await user.write(users);
    await user.stop('SIGTERM');
  },
};

async function change(users, below, made) {
  const names = Object.keys(CHANGES);
  for (let round = 0; round < ROUNDS; round += 1) {
    const user = users[below(4)];
    const name = names[below(names.length)];
    await user.open();
    await CHANGES[name](user, users.filter((one) => one !== user)[below(3)], users);
    made[name] = (made[name] ?? 0) + 1;
    noteChoices(users);
    for (const one of users) if (one.child !== undefined) await one.write(users);
    await sleep(ROUND_MS);
  }
}

/** Each unblock happens while the others are away, and they write before they meet its user again. */
async function forgive(users) {
  for (const user of users) await user.stop('SIGTERM');
  for (const user of users) {
    await user.open();
    await user.write(users);
    if (user.isNarrow) await CHANGES.tell(user);
    for (const other of [...user.blocked]) await CHANGES.block(user, other);
    await user.stop('SIGTERM');
  }
  for (const user of users) {
    await user.open();
    await user.write(users);
  }
}

/** The friends learn of the new phone only after they have written again. */
async function replacePhone(users) {
  const [dan, ...friends] = users.toReversed();
  const [backup, lost] = [await dan.ask('backup'), dan.id];
  for (const friend of friends) await friend.stop('SIGTERM');
  await dan.stop('SIGKILL');
  dan.options = { ...dan.options, dir: `${dan.options.dir}-new` };
  await dan.open(backup);
  await dan.ask('remove', lost);
  await dan.write(users);
  await dan.stop('SIGTERM');
  for (const user of users) {
    await user.open();
    await user.write(users);
  }
}

function outcomeOf(author, reader) {
  const got = reader.notes('got').filter((call) => call.author === author.name);
  const arrived = new Set(got.map(({ number }) => number));
  const isAbout = (user, { peer }) => peer === undefined || user.ids.includes(peer);
  const events = [
    ...author.notes('stranded').filter((event) => isAbout(reader, event) && !WAITING.includes(event.value)),
    ...reader.notes('lost').filter((event) => isAbout(author, event)),
  ];
  const duties = author.written.get(reader);
  const absent = duties.filter(({ number, isDue }) => isDue && !arrived.has(number));
  const silent = absent.toReversed().filter((call) => {
    const event = events.find(({ atMs, count }) => atMs >= call.atMs && count > 0);
    if (event !== undefined) event.count -= 1;
    return event === undefined;
  });
  return {
    due: duties.filter(({ isDue }) => isDue).length,
    absent: absent.length,
    silent: silent.length,
    absentUntouched: absent.filter(({ isUntouched }) => isUntouched).length,
    leaked: duties.filter(({ number, isTold }) => !isTold && arrived.has(number)).length,
    unexplained: events.filter(({ value }) => value === 'unexplained').length,
  };
}

function totals(users) {
  const outcomes = users.flatMap((author) => [...author.written.keys()].map((reader) => outcomeOf(author, reader)));
  const sum = (field) => outcomes.reduce((total, outcome) => total + outcome[field], 0);
  return Object.fromEntries(Object.keys(outcomes[0]).map((field) => [field, sum(field)]));
}

export async function amidChanges({ home, library, relay, below, daemons: users, progress }) {
  relay?.start();
  const ports = [];
  while (ports.length < NAMES.length) ports.push(await freePort());
  for (const [at, name] of NAMES.entries()) {
    // As servers do that know each other from their configuration.
    const bootstrap = ports.slice(0, at).map((port) => `ws://127.0.0.1:${port}`);
    users.push(
      new User(name, { library, dir: join(home, name), port: ports[at], relay: relay?.url, hops: 1, bootstrap }),
    );
    await users[at].open();
  }
  const made = {};
  const settle = () => untilQuiet(users, () => totals(users).silent + totals(users).absentUntouched === 0);
  await befriend(users);
  await change(users, below, made);
  await forgive(users);
  await settle();
  progress('replacing a phone');
  await replacePhone(users);
  await settle();
  const calls = totals(users);
  const faults = calls.silent + calls.absentUntouched + calls.leaked + calls.unexplained;
  return { ok: calls.due > 0 && faults === 0, changes: made, calls };
}
