// The CPU time of one delivery through each form: npm run bench -- events [a build to compare with] [turns]
// Each form and build has its own process. They take short turns, since a machine's speed changes within seconds.
import { fork } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { filter } from 'rxjs';
import * as z from 'zod';
import { BASELINE_VARIABLE, importBaseline } from '../lib/baseline.js';
import { median } from '../lib/statistics.js';

const [NODES, BURST, WARM_BURSTS, BURSTS] = [5, 100, 100, 25];
const TEXT = 'x'.repeat(248);
const BASELINE = ', baseline';
const script = fileURLToPath(import.meta.url);

/** @typedef {typeof import('hearsay')} Hearsay */

/**
 * @param {Hearsay} hearsay @param {import('hearsay').HearsayNode} node @param {string} form @param {() => void} heard
 * @returns {Promise<(text: string) => unknown>} sends a message
 */
async function runApp({ defineMarks, handlers, withGossip }, node, form, heard) {
  if (form.startsWith('marks')) {
    const marks = defineMarks({ chat: z.string() });
    /** @type {import('hearsay').Agent} */
    const agent = { onAgent: (wire, sign) => void (marks.heard(wire, sign) && heard()) };
    const app = await node.run('chat', withGossip(agent, { marks }));
    return (text) => app.publish('chat', text);
  }
  if (form.startsWith('handlers')) {
    const onMessage = form.includes('async') ? async () => heard() : heard;
    const chat = { send: (/** @type {string} */ text) => text, onMessage };
    const target = handlers(chat, { chat: { send: 'send', receive: 'onMessage' } });
    await node.run('chat', withGossip(target, { events: { chat: z.string() } }));
    return (text) => chat.send(text);
  }
  const emitter = new EventEmitter();
  let isOwn = false;
  emitter.on('chat', () => isOwn || heard());
  const operators = form.includes('filters') ? { outgoing: filter(() => true), incoming: filter(() => true) } : {};
  await node.run('chat', withGossip(emitter, { events: { chat: z.string() }, .../** @type {object} */ (operators) }));
  return (text) => ((isOwn = true), emitter.emit('chat', text), (isOwn = false));
}

/** Five friends in this process send bursts, and report the CPU µs per delivery of each turn. @param {string} form */
async function serveTurns(form) {
  /** @type {Hearsay} */
  const hearsay = await (form.endsWith(BASELINE)
    ? importBaseline()
    : import(String(new URL('../../dist/bundled/index.js', import.meta.url))));
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-events-'));
  let [missing, done] = [0, () => undefined];
  const [nodes, senders] = [/** @type {import('hearsay').HearsayNode[]} */ ([]), /** @type {Function[]} */ ([])];
  for (let at = 0; at < NODES; at += 1) {
    const node = await hearsay.createNode({ dir: join(dir, `${at}`), listen: 'ws://127.0.0.1:0' });
    senders.push(await runApp(hearsay, node, form, () => void ((missing -= 1) === 0 && done())));
    for (const other of nodes) await node.pals.redeem(await other.pals.invite());
    nodes.push(node);
  }
  let [burst, before] = [0, process.cpuUsage()];
  /** The time counts from the end of the previous turn, so it includes the writes that a turn has deferred. */
  const takeTurn = async (/** @type {number} */ bursts) => {
    for (const end = burst + bursts; burst < end; burst += 1) {
      missing = BURST * (NODES - 1);
      await new Promise((delivered) => {
        done = () => void delivered(undefined);
        for (let at = 0; at < BURST; at += 1) senders[burst % NODES]?.(TEXT + `${burst * BURST + at}`.padStart(8));
      });
    }
    const { user, system } = process.cpuUsage(before);
    before = process.cpuUsage();
    process.send?.((user + system) / (bursts * BURST * (NODES - 1)));
  };
  process.on('message', () => void takeTurn(BURSTS));
  await takeTurn(WARM_BURSTS);
  await once(process, 'disconnect');
  await Promise.all(nodes.map((node) => node.close()));
  rmSync(dir, { recursive: true });
}

/** @param {readonly number[]} values @param {number} digits */
const cell = (values, digits) =>
  `${median(values).toFixed(digits)} (${Math.min(...values).toFixed(digits)}–${Math.max(...values).toFixed(digits)})`;

const [first, second = '25'] = process.argv.slice(2);
if (first === '--form') await serveTurns(second);
else {
  if (first !== undefined) process.env[BASELINE_VARIABLE] = resolve(first);
  const own = ['marks', 'handlers', 'handlers, async', 'events', 'events with two filters'];
  const forms = own.flatMap((form) => (first === undefined ? form : [form, form + BASELINE]));
  const processes = forms.map((form) => ({ form, child: fork(script, ['--form', form]) }));
  await Promise.all(processes.map(({ child }) => once(child, 'message')));
  /** @type {Map<string, number>[]} */
  const turns = Array.from({ length: Number(second) }, () => new Map());
  for (const [at, turn] of turns.entries())
    for (const { form, child } of at % 2 === 0 ? processes : processes.toReversed()) {
      child.send('turn');
      turn.set(form, (await once(child, 'message'))[0]);
    }
  for (const { child } of processes) child.disconnect();
  process.stdout.write(
    '| form | CPU µs per delivery | ratio to `marks` | ratio to `handlers` | ratio to the baseline |\n|---|--:|--:|--:|--:|\n',
  );
  for (const form of own) {
    const costs = turns.map((turn) => turn.get(form) ?? NaN);
    /** @param {string} other */
    const ratioTo = (other) =>
      other === form || !forms.includes(other)
        ? ''
        : cell(
            costs.map((cost, at) => cost / (turns[at]?.get(other) ?? NaN)),
            2,
          );
    const ratios = ['marks', 'handlers', form + BASELINE].map(ratioTo);
    process.stdout.write(`| ${form} | ${cell(costs, 1)} | ${ratios.join(' | ')} |\n`);
  }
}
