/** Ann has run more apps than one byte can number, so the last ones share a number in the seen-set. */
import { runLines } from '../apps.ts';
import { Nodes } from '../nodes.ts';
import type { Scene } from '../scene.ts';
import { numbered } from '../views.ts';

export const APPS: readonly string[] = numbered('room', 260);

export const manyApps: Scene = {
  name: 'many-apps',
  isFor: ({ minor }) => minor === 12,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder);
    const ann = await nodes.start('ann');
    for (const name of APPS) {
      const lines = await runLines(nodes.library, ann, name);
      await lines.say(name);
      await lines.app.close();
    }
    await nodes.stopAll();
    return {};
  },
};
