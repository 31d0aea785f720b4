/** Peers before 0.12 are refused, beside real nodes and sockets. */
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, expect, test } from '@jest/globals';
import * as today from '../../src/index.ts';
import { newDir } from '../extensions/keepers/server/open/storage/embedded.ts';
import { befriend, next } from '../support/nodes.ts';
import { once } from '../support/once.ts';
import { pause, until } from '../support/until.ts';
import { fileOf, PREVIOUS } from '../support/version.ts';
import { startRelay } from '../tools/cli/relay-process.ts';

const CAUSE = /runs hearsay 0\.11 or earlier.*update hearsay to 0\.12 or later/;
const LOOPBACK = 'ws://127.0.0.1:0';

/** 0.12 without the field `tags` of a Seek. On a link, that is how the releases 0.2 to 0.11 differ from it. */
const folder = await once('refused-release', async (copy) => {
  cpSync(dirname(await fileOf(PREVIOUS)), copy, { recursive: true });
  const tags = /(?<=literal\("Seek"\)), tags: \w+\.optional\(tags\)/;
  const paths = [copy, join(copy, 'node')].flatMap((at) => readdirSync(at).map((name) => join(at, name)));
  const path = paths.find((one) => one.endsWith('.mjs') && tags.test(readFileSync(one, 'utf8')));
  writeFileSync(path!, readFileSync(path!, 'utf8').replace(tags, ''));
});
const refused = (await import(pathToFileURL(join(folder, 'index.mjs')).href)) as typeof today;

const open: today.HearsayNode[] = [];
afterEach(() => Promise.all(open.splice(0).map((node) => node.close())));

async function start(hearsay: typeof today, options: Partial<today.NodeOptions> = {}) {
  const given = { dir: newDir(), listen: false as const, direct: false, ...options };
  const node = await hearsay.createNode(given);
  open.push(node);
  const [heard, events]: [unknown[], today.NodeEvent[]] = [[], []];
  node.events$.subscribe((event) => events.push(event));
  const app = await node.run('notes', hearsay.withGossip({}, { marks: hearsay.defineMarks({ note: String }) }));
  app.received$.subscribe(({ data }) => heard.push(data));
  const restart = async (release: typeof today) => {
    const listen = node.addresses[0]?.replace(/#.*/, '') ?? false;
    await node.close();
    return start(release, { ...given, listen: given.listen && listen });
  };
  return { node, app, heard, events, restart };
}

test.each(['the updated node', 'the refused node'])(
  'if %s dials, `explain` names the cause, and messages wait for the update',
  async (dialler) => {
    const isOldDialled = dialler === 'the updated node';
    let old = await start(refused, { listen: isOldDialled && LOOPBACK });
    let ann = await start(refused, { listen: !isOldDialled && LOOPBACK });
    await (isOldDialled ? befriend(old.node, ann.node) : befriend(ann.node, old.node));
    ann = await ann.restart(today);
    await ann.app.publish('note', 'from Ann');
    await old.app.publish('note', 'to Ann');
    await until(async () => CAUSE.test(await ann.app.explain()), pause);
    // The second refusal comes in the handshake.
    const refusals = () => ann.events.filter(({ type }) => type === (isOldDialled ? 'dial-failed' : 'refused'));
    await until(() => refusals().length >= 2, ann.node.events$);
    expect(ann.events.filter(({ type }) => type === 'link-up').length).toBeLessThan(2);
    expect(old.events).toContainEqual(expect.objectContaining({ reason: 'update hearsay to 0.12 or later' }));
    expect([ann.heard, old.heard, ann.app.status.unconfirmed]).toEqual([[], [], 1]);

    old = await old.restart(today);
    await until(() => ann.heard.length + old.heard.length === 2, pause);
    expect([ann.heard, old.heard]).toEqual([['to Ann'], ['from Ann']]);
    expect(await ann.app.explain()).not.toMatch(CAUSE);
  },
);

test('`redeem` and `accept` name the cause, and the links still work after the update', async () => {
  const [old, ann] = [await start(refused, { listen: LOOPBACK }), await start(today)];
  const [link, groupLink] = [await old.node.pals.invite(), await (await old.node.group('trip')).invite()];
  const error = { code: 'HEARSAY_HANDSHAKE_FAILED', value: 'wrong-version', message: expect.stringMatching(CAUSE) };
  await expect(ann.node.pals.redeem(link)).rejects.toMatchObject(error);
  await expect(ann.node.pals.redeem(link, { wait: true })).rejects.toMatchObject(error);
  await expect(ann.node.accept(groupLink)).rejects.toMatchObject(error);
  expect([ann.node.pals.targets(), old.node.pals.leeches()]).toEqual([[], []]);

  await old.restart(today);
  expect(await ann.node.pals.redeem(link)).toBe(old.node.id);
  expect((await ann.node.accept(groupLink)).people).toHaveLength(2);
});

test('a refused node uses up no invite', async () => {
  const [ann, old] = [await start(today, { listen: LOOPBACK }), await start(refused)];
  const link = await ann.node.pals.invite();
  const ended = next(old.node.events$, ({ type }) => type === 'link-down');
  old.node.pals.redeem(link).catch(() => undefined);
  expect(await ended).toMatchObject({ reason: 'update hearsay to 0.12 or later' });
  expect(await (await start(today)).node.pals.redeem(link)).toBe(ann.node.id);
});

test('`explain` names the cause if the bootstrap node is refused', async () => {
  const relay = await start(refused, { listen: LOOPBACK, relay: 'anybody' });
  const { app } = await start(today, { bootstrap: relay.node.addresses });
  await until(async () => CAUSE.test(await app.explain()), pause);
  expect(await app.explain()).toMatch(/No link to the bootstrap node \S+\. The other node runs hearsay 0\.11/);
});

test("a relay's log names the cause and the remedy", async () => {
  const relay = await startRelay();
  await start(refused, { bootstrap: [relay.url] });
  await until(() => relay.errors.includes('wrong-version'), pause);
  expect(relay.errors).toMatch(/Update hearsay .* releases before 0\.12 are refused\. \(wrong-version, from 127/);
  expect(await relay.counts()).toMatchObject({ users: 0 });
});
