/** Members of a topic who only know a node that is not in it. */
import { describe, expect, test } from '@jest/globals';
import { befriend } from '../../../support/nodes.ts';
import { gossiping, LINES, OpenTopic } from '../../../support/open-topic.ts';

describe('members of a topic who know the same node, which is not in it', () => {
  test('they find each other', async () => {
    const topic = new OpenTopic();
    const hub = await topic.network.node('hub', { clock: topic.clock });
    const at = { bootstrap: hub.addresses };
    const [ann, bob] = [await topic.add({}, at), await topic.add({}, at)];
    const cat = await topic.network.node('n9', { clock: topic.clock, ...at });
    const atCat: string[] = [];
    cat.events$.subscribe(({ type }) => atCat.push(type));
    await cat.run('other', gossiping());
    await topic.pass(10);
    expect([[...ann.neighbors], [...bob.neighbors]]).toEqual([[bob.id], [ann.id]]);
    expect(atCat).toContain('link-up');
    expect(atCat).not.toContain('neighbor-up');
  });

  test('they do not if they only want friends, or only dial those whom their users named', async () => {
    const topic = new OpenTopic();
    const hub = await topic.network.node('hub', { clock: topic.clock });
    const at = { bootstrap: hub.addresses };
    const ann = await topic.add({}, { ...at, discover: false });
    const bob = await topic.add({}, { ...at, discover: false });
    const cat = await topic.add({ hear: 'mutuals', tell: 'mutuals' }, at);
    await topic.pass(10);
    expect([ann, bob, cat].map(({ neighbors }) => neighbors.size)).toEqual([0, 0, 0]);
  });

  test('a pal in common introduces them, too, but no stranger to them', async () => {
    const topic = new OpenTopic();
    const hub = await topic.network.node('hub', { clock: topic.clock });
    const [ann, bob] = [await topic.add({}, { bootstrap: [] }), await topic.add({}, { bootstrap: [] })];
    const eve = await topic.add({}, { bootstrap: hub.addresses });
    for (const { node } of [ann, bob]) await befriend(hub, node);
    await topic.pass(10);
    expect([...ann.neighbors]).toEqual([bob.id]);
    expect(eve.events.filter(({ type }) => type === 'link-up')).toHaveLength(1);
  });

  test('a node that opens the topic itself asks at once those whom it declined', async () => {
    const topic = new OpenTopic();
    const hub = await topic.network.node('hub', { clock: topic.clock });
    const ann = await topic.add({}, { bootstrap: hub.addresses });
    await topic.pass(5);
    await hub.run(LINES, gossiping());
    await topic.quiet();
    expect([...ann.neighbors]).toEqual([hub.id]);
  });
});
