import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { befriend, newRemains, next, TestNetwork } from '../../support/nodes.ts';
import { PREVIOUS, versionOf } from '../../support/version.ts';
import { room } from './rooms.ts';

test('an emitter talks with an agent of the previous release that has the same marks, also after an unblock', async () => {
  const [network, old] = [new TestNetwork(), await versionOf(PREVIOUS)];
  const bob = await old.createNode({ ...newRemains('bob'), transports: [network.memory.transport('bob')] });
  try {
    const ann = await network.node('ann');
    const move = { schema: z.tuple([z.string(), z.number()]), repeat: true } as const;
    const marks = old.defineMarks({ chat: { schema: z.string(), repeat: true }, move });
    const [{ emitter, app, got }, agent] = [await room(ann), await bob.run('room', old.withGossip({}, { marks }))];
    await befriend(ann, bob);
    await ann.pals.block(bob.id);
    await ann.pals.unblock(bob.id);
    const [atAnn, atBob] = [next(app.received$), next(agent.received$)];
    emitter.emit('move', 'rook', 4);
    await agent.publish('chat', 'hi');
    await atAnn;
    expect([(await atBob).data, got]).toEqual([['rook', 4], ['hi']]);
  } finally {
    await bob.close();
  }
});
