import { expect, test } from '@jest/globals';
import type { OverlayOptions } from '../../src/gossip.ts';
import { TestNetwork } from '../support/core-nodes.ts';
import { OpenTopic } from '../support/open-topic.ts';

async function topicOf(count: number, overlay: OverlayOptions): Promise<OpenTopic> {
  const topic = new OpenTopic();
  for (let i = 0; i < count; i += 1) await topic.add({}, { overlay });
  await topic.pass(10);
  return topic;
}

test.each([2, 7])(
  'with `activeViewSize: %i`, that is the most neighbours among eight members',
  async (activeViewSize) => {
    const { members } = await topicOf(8, { activeViewSize });
    expect(Math.max(...members.map(({ neighbors }) => neighbors.size))).toBe(activeViewSize);
  },
);

test('with a shorter `shuffleIntervalMs`, idle members send more', async () => {
  const trafficWith = async (overlay: OverlayOptions): Promise<number> => {
    // Nodes jitter their timers at random, so one topic's count varies by a few frames.
    let frames = 0;
    for (let i = 0; i < 4; i += 1) {
      const topic = await topicOf(3, overlay);
      const before = topic.network.traffic;
      await topic.pass(30);
      frames += topic.network.traffic - before;
    }
    return frames;
  };
  expect(await trafficWith({ shuffleIntervalMs: 1_000 })).toBeGreaterThan((await trafficWith({})) + 50);
});

test.each([{ activeViewSize: 1 }, { activeViewSize: 2.5 }, { shuffleIntervalMs: 8 }, { meshSize: 8 }])(
  '%j is refused',
  async (overlay) => {
    const field = `overlay.${Object.keys(overlay).join()}`;
    await expect(new TestNetwork().node('ann', { overlay: overlay as OverlayOptions })).rejects.toMatchObject({
      field,
    });
  },
);
