/**
 * How long a reply over two hops takes until its recipient sees it, on the production code in simulated time:
 *
 *     npm run bench -- replies [--replies 300] [--seed 1]
 *
 * Cat asks about Ann's item, which Bob has forwarded. Ann and Bob make four visits a day on average, of 1 to 3 minutes
 * between 8 and 24 o'clock. It is assumed that Ann opens a notification after a log-normal time, with a median of ten
 * minutes and a sigma of 1.5, and never at night. The model gives the earliest possible times on the same draws.
 */
import { parseArgs } from 'node:util';
import { MemoryLevel } from 'memory-level';
import { built } from '../lib/built.js';
import { dice } from '../lib/graph.js';

const [MINUTE, HOUR, DAY, AWAKE] = [60_000, 3_600_000, 86_400_000, 16 * 3_600_000];
const [ANN, BOB, CAT, KEEPER] = [0, 1, 2, 3];
const RELAY = 'memory://relay';
const REPLIES_PER_WORLD = 25;

const { values: flags } = parseArgs({
  options: { replies: { type: 'string', default: '300' }, seed: { type: 'string', default: '1' } },
});
const below = dice(Number(flags.seed));
const random = () => (1 + below(2 ** 30)) / 2 ** 30;
const paths = ['index', 'node/root/start-core', 'base/random', 'base/util/lazy-import', 'base/util/public-api-facade'];
paths.push(
  'full/node',
  'full/check-node-options',
  'extensions/outbox/push/push-registrar',
  'tools/sim/apps/virtual-time',
  'tools/sim/apps/simulated-links',
);
const code = Object.assign({}, ...(await Promise.all(paths.map(built))));
await code.loadAll();

/** Draws count only the waking hours. @param {number} awakeMs */
const clockOf = (awakeMs) => Math.round(Math.floor(awakeMs / AWAKE) * DAY + 8 * HOUR + (awakeMs % AWAKE));
/** @param {number} atMs */
const awakeOf = (atMs) => Math.floor(atMs / DAY) * AWAKE + Math.max(0, (atMs % DAY) - 8 * HOUR);

/** Visits have no memory, so each wait for the next one is a new draw. */
function drawTrial() {
  const wait = () => (-AWAKE / 4) * Math.log(random());
  const normal = Math.sqrt(-2 * Math.log(random())) * Math.cos(2 * Math.PI * random());
  const [opens, stays] = [10 * MINUTE * Math.exp(1.5 * normal), MINUTE + below(2 * MINUTE)];
  return { asks: AWAKE * random(), bob: wait(), ann: wait(), opens, stays };
}

/** @typedef {ReturnType<typeof drawTrial>} Trial */
/** @typedef {{ direct?: true, notify?: true }} Rule */

/** @param {Rule} rule */
async function newWorld(rule) {
  const time = new code.VirtualTime();
  const wires = new code.LinkNetwork(time, () => 40);
  const remains = [ANN, BOB, CAT, KEEPER].map(() => ({ identity: code.createIdentity(), store: new MemoryLevel() }));
  const offer = { schema: Object, signed: true, key: 'id', ttlMs: 400 * DAY };
  const marks = code.defineMarks({ offer, answer: { schema: Number, signed: true, ...rule } });
  const times = { pushedMs: Infinity, seenMs: Infinity };
  const send = async () => ((times.pushedMs = Math.min(times.pushedMs, time.nowMs)), { outcome: 'sent' });
  const service = { key: new Uint8Array(65), services: ['mock'], serviceOf: () => 'mock', send, close() {} };
  /** @param {number} person @param {object} options */
  const argsOf = (person, options) => [
    {
      ...remains[person],
      transports: [],
      direct: false,
      storeForFriends: false,
      clock: time.clockOf(person),
      ...options,
    },
    {},
    {
      random: code.seededRandom(person + time.nowMs),
      newSecret: () => crypto.getRandomValues(new Uint8Array(32)),
      makeLinks: (/** @type {object} */ links) => new code.SimulatedLinks(wires, person, links),
    },
  ];
  /** @param {number} person */
  const open = async (person) => {
    const node = await code.startNode(
      ...argsOf(person, { listen: `memory://${person}`, keepers: [RELAY], outbox: true }),
    );
    const onAgent = (/** @type {string} */ wire, /** @type {object} */ sign) =>
      void (marks.heard(wire, sign)?.mark === 'answer' && (times.seenMs = time.nowMs));
    if (person === ANN && rule.notify) register(node);
    return { node, app: await node.run('lend', code.withGossip({ onAgent }, { marks, hops: 2 })) };
  };
  class Relay extends code.Node {
    /** @param {object} setup */
    constructor(setup) {
      super(setup, rule.notify ? { pushSenderFor: () => service } : {});
    }
  }
  const [options, fixed, surroundings] = argsOf(KEEPER, { listen: RELAY, storeForAnybody: { maxBytes: 2 ** 32 } });
  const checked = await code.checkNodeOptions(options, fixed);
  const relay = await time.until(code.startCore(Relay, options, checked, async () => {}, surroundings));
  const all = await time.until(Promise.all([ANN, BOB, CAT].map(open)));
  for (const end of [all[ANN].node, all[CAT].node])
    await time.until(Promise.all([end.pals.meet(all[BOB].node.id), all[BOB].node.pals.meet(end.id)]));
  await time.until(all[ANN].app.publish('offer', { id: 'tent' }));
  await time.pass(MINUTE);
  for (const { node } of all) await time.until(node.close());
  return { time, times, open, relay };
}

/** @param {object} node */
function register(node) {
  const target = { endpoint: 'mock', p256dh: 'B'.repeat(87), auth: 'A'.repeat(22) };
  /** @returns {void} */
  const connected = () => void (registrar.key && registrar.register(target));
  const registrar = new code.PushRegistrar(code.implementationOf(node).push, { connected, answered() {} });
  registrar.setVisible(true);
  registrar.review();
}

/** A reply that misses the first visit that could bring it counts as never seen.
 * @param {Awaited<ReturnType<typeof newWorld>>} world @param {Trial} trial @param {Rule} rule */
async function byCode({ time, times, open }, { asks, bob, ann, opens, stays }, { direct }) {
  const startMs = Math.ceil(time.nowMs / DAY) * DAY;
  const passUntil = (/** @type {number} */ awakeMs) => time.pass(Math.max(0, startMs + clockOf(awakeMs) - time.nowMs));
  /** @type {Promise<unknown>[]} */
  const closings = [];
  /** @param {number} person @param {number} awakeMs */
  const visit = async (person, awakeMs) => {
    await passUntil(awakeMs);
    const { node, app } = await time.until(open(person));
    closings.push(new Promise((wake) => time.after(stays, person, wake)).then(() => node.close()));
    return app;
  };
  Object.assign(times, { pushedMs: Infinity, seenMs: Infinity });
  const app = await visit(CAT, asks);
  await time.until(app.reply(app.items('offer')[0].address, 'answer', asks));
  if (!direct) await visit(BOB, asks + bob);
  const comes = asks + (direct ? 0 : bob) + ann;
  await passUntil(Math.min(comes, asks + Math.max(opens, MINUTE / 4)));
  await visit(ANN, times.pushedMs === Infinity ? comes : Math.min(comes, awakeOf(times.pushedMs - startMs) + opens));
  await time.pass(stays);
  await time.until(Promise.all(closings));
  return times.seenMs - startMs - clockOf(asks);
}

/** @param {Trial} trial @param {Rule} rule */
const byModel = ({ asks, bob, ann, opens }, { direct, notify }) =>
  clockOf(asks + (direct ? 0 : bob) + Math.min(ann, notify ? opens : Infinity)) - clockOf(asks);

/** @param {number[]} all @param {number} share */
function quantile(all, share) {
  const ms = Number(all.toSorted((a, b) => a - b)[Math.floor(share * all.length)]);
  return ms < HOUR ? `${(ms / MINUTE).toFixed(1)} min` : `${(ms / HOUR).toFixed(1)} h`;
}

const trials = Array.from({ length: Number(flags.replies) }, drawTrial);
/** @type {Record<string, Rule>} */
const ROWS = {
  'through the friend': {},
  '`direct`': { direct: true },
  '`direct` and push': { direct: true, notify: true },
};
console.log("| way | median | the model's | 90th percentile | not seen |\n|---|--:|--:|--:|--:|");
for (const [name, rule] of Object.entries(ROWS)) {
  const seen = [];
  for (let at = 0; at < trials.length; at += REPLIES_PER_WORLD) {
    const world = await newWorld(rule);
    for (const trial of trials.slice(at, at + REPLIES_PER_WORLD)) seen.push(await byCode(world, trial, rule));
    await world.time.until(world.relay.close());
  }
  const model = quantile(
    trials.map((trial) => byModel(trial, rule)),
    0.5,
  );
  const unseen = seen.filter((ms) => ms === Infinity).length;
  console.log(`| ${name} | ${quantile(seen, 0.5)} | ${model} | ${quantile(seen, 0.9)} | ${unseen} |`);
}
