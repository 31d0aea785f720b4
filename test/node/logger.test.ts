import { describe, expect, test } from '@jest/globals';
import { pino } from 'pino';
import { EMPTY, of, Subject } from 'rxjs';
import {
  defineMarks,
  withGossip,
  type Agent,
  type LogFields,
  type Logger,
  type NodeEvent,
  type PeerId,
  type Rumor,
} from '../../src/gossip.ts';
import { logApp, logNode } from '../../src/node/root/logger.ts';
import { Paper } from '../tools/cli/command.ts';
import { ManualClock } from '../support/clock.ts';
import { befriend, next, TestNetwork } from '../support/core-nodes.ts';

const SECRET = 'the walls have ears';

/** A schema whose errors quote the data. */
const wary = (value: unknown): string => {
  if (typeof value !== 'string' || value.startsWith('!')) throw new Error(`bad: ${JSON.stringify(value)}`);
  return value;
};
const sayer = (marks = defineMarks({ line: (value: unknown) => String(value) })): Agent =>
  withGossip(
    { onPoke: ({ data }) => marks.invent('line', data as string) },
    { hops: 2, hear: 'mutuals', tell: 'mutuals', marks },
  );
const listener: Agent = withGossip(
  {
    onAgent: (_wire, { type }) => {
      if (type === 'fact') throw new Error(`could not keep ${SECRET}`);
    },
  },
  { hops: 2, hear: 'mutuals', tell: 'mutuals', marks: defineMarks({ line: wary }) },
);

/** Logs two nodes with pino while one publishes valid and invalid data. */
async function logged(): Promise<Record<string, unknown>[]> {
  const paper = new Paper();
  const logger: Logger = pino({ level: 'debug' }, paper);
  const network = new TestNetwork();
  const password = 'open sesame';
  const ann = await network.node('ann', { logger, password });
  const bob = await network.node('bob', { logger, password });
  const said = await ann.run('talk', sayer());
  const heard = await bob.run('talk', listener);
  await befriend(ann, bob);
  const failed = next(heard.events$, ({ name }) => name === 'failed');
  const invalid = next(heard.events$, ({ name }) => name === 'invalid-data');
  await said.poke('say', SECRET);
  await said.poke('say', `! ${SECRET}`);
  await Promise.all([failed, invalid]);
  await Promise.all([ann.close(), bob.close()]);
  expect(paper.lines.join('\n')).not.toMatch(new RegExp(`${SECRET}|walls|ears|sesame`));
  return paper.lines.map((line) => JSON.parse(line) as Record<string, unknown>);
}

describe('logging', () => {
  test('pino logs peers, topics and reasons, but no payloads, passwords or errors of apps', async () => {
    const lines = await logged();
    const peer = expect.stringMatching(/^[0-9a-f]{64}$/);
    expect(lines).toContainEqual(expect.objectContaining({ level: 30, msg: 'link-up', peer }));
    expect(lines.filter(({ msg }) => msg === 'pal-added')).toEqual([
      expect.objectContaining({ level: 30, peer }),
      expect.objectContaining({ level: 30, peer }),
    ]);
    expect(lines).toContainEqual(
      expect.objectContaining({ level: 20, msg: 'published', topic: 'talk', mark: 'line', hops: 1, peer }),
    );
    expect(lines).toContainEqual(
      expect.objectContaining({ level: 20, msg: 'relayed', topic: 'talk', mark: 'line', hops: 0, peer }),
    );
    expect(lines).toContainEqual(expect.objectContaining({ level: 40, msg: 'invalid-data', topic: 'talk', peer }));
    expect(lines).toContainEqual(
      expect.objectContaining({
        level: 50,
        msg: 'failed',
        topic: 'talk',
        code: 'HEARSAY_AGENT_FAILED',
        field: 'talk.onAgent',
      }),
    );
    for (const line of lines)
      expect(Object.keys(line)).not.toEqual(
        expect.arrayContaining([expect.stringMatching(/^(data|payload|value|id|cause|err|error|detail)$/)]),
      );
  });

  test('rumors are logged only at the debug level', () => {
    const written: string[] = [];
    const write = (level: string) => (_fields: LogFields, text: string) => void written.push(`${level} ${text}`);
    const logger: Logger = { debug: write('debug'), info: write('info'), warn: write('warn'), error: write('error') };
    const rumor$ = of({ mark: 'line', hops: 1, src: 'ann' as PeerId } as Rumor);
    const app = { name: 'talk', events$: EMPTY, published$: rumor$, delivered$: rumor$, relayed$: rumor$ };
    logApp(logger, new ManualClock(), app);
    expect(written).toEqual(['debug published', 'debug received', 'debug relayed']);
  });

  test('a failed dial is logged with its address and reason', async () => {
    const paper = new Paper();
    const network = new TestNetwork();
    const ann = await network.node('ann', { logger: pino(paper), bootstrap: ['memory://nobody'] });
    await next(ann.events$, ({ type }) => type === 'dial-failed');
    expect(JSON.parse(paper.lines.at(-1)!)).toMatchObject({
      level: 30,
      msg: 'dial-failed',
      address: 'memory://nobody',
      code: 'HEARSAY_UNREACHABLE',
    });
  });

  test('without a logger, a node writes nothing', async () => {
    const written: unknown[] = [];
    const { stdout, stderr } = process;
    const [out, err] = [stdout.write.bind(stdout), stderr.write.bind(stderr)];
    stdout.write = stderr.write = (chunk: unknown) => written.push(chunk) > 0;
    try {
      const node = await new TestNetwork().node('ann', { bootstrap: ['memory://nobody'] });
      await next(node.events$, ({ type }) => type === 'dial-failed');
      await node.close();
    } finally {
      [stdout.write, stderr.write] = [out, err];
    }
    expect(written).toEqual([]);
  });
});

test('lines that others cause without end are bounded, and the next one says how many are missing', () => {
  const written: LogFields[] = [];
  const write = (fields: LogFields): void => void written.push(fields);
  const clock = new ManualClock();
  const events$ = new Subject<NodeEvent>();
  logNode({ debug: write, info: write, warn: write, error: write }, clock, events$);
  const peers = (count: number): void => {
    for (let n = 0; n < count; n += 1) events$.next({ type: 'link-down', peer: String(n) as PeerId, reason: 'lost' });
  };
  peers(5_000);
  events$.next({ type: 'pal-added', peer: 'ann' as PeerId });
  expect(written).toHaveLength(202);
  expect(written.at(-1)).toEqual({ peer: 'ann' });
  clock.advance(1_000);
  peers(1);
  expect(written.at(-1)).toEqual({ peer: '0', reason: 'lost', skipped: 4_799 });
});
