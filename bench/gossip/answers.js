/**
 * The CPU time of messages for one friend, against broadcasts of the same data, in alternating turns:
 *
 *     npm run bench -- answers [--turns 7] [--answers 2000] [online] [absence] [outbox] [friends]
 *
 * A bot has the friends Ann and Cat, all in this process. It answers Ann, and broadcasts after every tenth answer. In
 * `online`, she asks first. In `absence`, she is away and the bot restarts. In `outbox`, nobody is online with anybody
 * else, and the relay's CPU does not count. In `friends`, the bot has 500 absent friends, and awaits each message.
 * `npm run bench -- events <0.9>` has the broadcasts of an app without `audience`.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { parseArgs } from 'node:util';
import { filter, firstValueFrom } from 'rxjs';
import * as z from 'zod';
import { importBuild } from '../lib/baseline.js';
import { startRelay } from '../lib/relay-process.js';
import { spread } from '../lib/statistics.js';

/** @type {typeof import('hearsay')} */
const { createIdentity, createNode, handlers, withGossip } = await importBuild();
const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { turns: { type: 'string', default: '7' }, answers: { type: 'string', default: '2000' } },
});
const ANSWERS = Number(flags.answers);
const FRIENDS = 500;
const Answer = z.object({ to: z.string(), text: z.string() });
const scratch = mkdtempSync(join(tmpdir(), 'hearsay-answers-'));

/** @typedef {{ isAddressed: boolean, dir: string, keepers?: string[] }} Scene */
/** @typedef {Awaited<ReturnType<typeof come>>} Person */

/** @param {string} name @param {Scene} scene */
async function come(name, { isAddressed, dir, keepers }) {
  const place = keepers
    ? { keepers, outbox: true, listen: /** @type {const} */ (false) }
    : { listen: 'ws://127.0.0.1:0' };
  const node = await createNode({ dir: join(dir, name), direct: false, ...place });
  const expected = { lines: 0, done: () => {} };
  const chat = {
    ask: (/** @type {string} */ text) => text,
    say: (/** @type {string} */ text) => text,
    reply: (/** @type {z.infer<typeof Answer>} */ data) => data,
    /** @param {string} text @param {import('hearsay').Sender} sender */
    onQuestion: (text, { src }) => void (name === 'bot' && answer(String(src), Number(text))),
    onAnswer() {},
    onLine: () => void ((expected.lines += 1) === ANSWERS / 10 && expected.done()),
  };
  /** @param {string} to @param {number} number */
  const answer = (to, number) => {
    chat.reply({ to, text: `answer ${number}`.padEnd(100, '.') });
    if (number % 10 === 9) chat.say(`news ${number}`);
  };
  const target = handlers(chat, {
    question: { send: 'ask', receive: 'onQuestion' },
    answer: { send: 'reply', receive: 'onAnswer' },
    line: { send: 'say', receive: 'onLine' },
  });
  const audience = (/** @type {{ to: string }} */ { to }) => ({ to: [{ person: to }] });
  const events = {
    question: z.string(),
    answer: { schema: Answer, ...(isAddressed && { audience }) },
    line: z.string(),
  };
  const hasAll = new Promise((done) => (expected.done = () => done(undefined)));
  const app = await node.run('bot', withGossip(target, { events }));
  const synced = () => firstValueFrom(app.status$.pipe(filter((status) => !status.unconfirmed && !status.isSyncing)));
  /** A burst must fit the app's queue. @param {(number: number) => void} send */
  const inBursts = async (send) => {
    for (let number = 0; number < ANSWERS; number += 1) {
      send(number);
      if (number % 100 === 99) await app.configure({});
    }
  };
  return { node, app, chat, answer, inBursts, hasAll, synced };
}

/** @param {Scene} scene */
async function circle(scene) {
  const [bot, ann, cat] = [await come('bot', scene), await come('ann', scene), await come('cat', scene)];
  for (const friend of [ann, cat]) await friend.node.pals.redeem(await bot.node.pals.invite());
  await firstValueFrom(bot.app.status$.pipe(filter(({ online }) => online.length === 2)));
  return { bot, ann, cat };
}

/** @param {...Person} all */
const leave = (...all) => Promise.all(all.map(({ node }) => node.close()));

/** @param {() => Promise<unknown>} work @returns the CPU time in ms */
async function cpuOf(work) {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

/** @type {Record<string, (scene: Scene) => Promise<number>>} */
const SCENES = {
  async online(scene) {
    const { bot, ann, cat } = await circle(scene);
    return cpuOf(async () => {
      await ann.inBursts((number) => ann.chat.ask(`${number}`));
      await Promise.all([ann.hasAll, cat.hasAll]);
      await leave(bot, ann, cat);
    });
  },

  async absence(scene) {
    const { bot, ann, cat } = await circle(scene);
    await leave(ann);
    return cpuOf(async () => {
      await bot.inBursts((number) => bot.answer(ann.node.id, number));
      await cat.hasAll;
      await leave(bot, cat);
      const [botAgain, annAgain] = [await come('bot', scene), await come('ann', scene)];
      await annAgain.node.pals.redeem(await botAgain.node.pals.invite());
      await annAgain.hasAll;
      await leave(botAgain, annAgain);
    });
  },

  async outbox(given) {
    const relay = await startRelay(['--dir', join(given.dir, 'relay')]);
    const scene = { ...given, keepers: [relay.url] };
    const [host, ...guests] = [await come('bot', scene), await come('ann', scene), await come('cat', scene)];
    await host.synced();
    for (const guest of guests) await guest.node.pals.redeem(await host.node.pals.invite());
    for (const one of [host, ...guests, host]) await one.synced();
    await leave(host, ...guests);
    const ms = await cpuOf(async () => {
      const bot = await come('bot', scene);
      await bot.inBursts((number) => bot.answer(String(guests[0]?.node.id), number));
      await bot.synced();
      await leave(bot);
      for (const name of ['ann', 'cat']) {
        const reader = await come(name, scene);
        await reader.hasAll;
        await leave(reader);
      }
    });
    await relay.stop();
    return ms;
  },

  async friends(scene) {
    const bot = await come('bot', scene);
    const ids = Array.from({ length: FRIENDS }, () => createIdentity().id);
    await Promise.all(ids.map((id) => bot.node.pals.meet(id)));
    await bot.app.configure({ tell: 'targets' });
    const ms = await cpuOf(async () => {
      for (let number = 0; number < ANSWERS; number += 1)
        await bot.app.publish('answer', { to: String(ids[number % FRIENDS]), text: `answer ${number}` });
    });
    await leave(bot);
    return ms;
  },
};

console.log(`| ${ANSWERS} answers | CPU ms, as broadcasts | addressed | ratio |\n|---|--:|--:|--:|`);
for (const [name, run] of Object.entries(SCENES)) {
  if (positionals.length > 0 && !positionals.includes(name)) continue;
  /** @type {{ broadcast: number, addressed: number }[]} */
  const turns = [];
  // The first turn warms the compiler up.
  for (let turn = 0; turn <= Number(flags.turns); turn += 1) {
    const ms = { broadcast: 0, addressed: 0 };
    for (const isAddressed of turn % 2 === 0 ? [false, true] : [true, false])
      ms[isAddressed ? 'addressed' : 'broadcast'] = await run({ isAddressed, dir: mkdtempSync(join(scratch, name)) });
    if (turn > 0) turns.push(ms);
  }
  const columns = [turns.map(({ broadcast }) => broadcast), turns.map(({ addressed }) => addressed)];
  const ratios = turns.map(({ broadcast, addressed }) => addressed / broadcast);
  console.log(`| ${name} | ${columns.map((ms) => spread(ms)).join(' | ')} | ${spread(ratios, 2)} |`);
}
rmSync(scratch, { recursive: true });
