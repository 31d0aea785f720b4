/** An app with saved values and a timer, for tests of backups. */
import { defineMarks, save, wait, withGossip, type Agent } from '../../../../src/index.ts';

export const marks = defineMarks({ tip: String });
export const HOUR_MS = 3_600_000;

/** Counts how often it got each tip. */
export const counter: Agent = {
  onInit: (bowl) => save('starts', Number(bowl.saved.get('starts') ?? 0) + 1),
  onPoke: ({ mark, data }) => (mark === 'remind' ? wait('/remind', HOUR_MS) : marks.invent('tip', String(data))),
  onWake: () => save('reminded', true),
  onAgent(wire, sign, { saved }) {
    const heard = marks.heard(wire, sign);
    return heard?.mark === 'tip' ? save(heard.data, Number(saved.get(heard.data) ?? 0) + 1) : undefined;
  },
  onWatch: () => marks.answer('tip', 'greeting'),
  onPeek: (_path, { saved }) => Object.fromEntries(saved),
};
export const tips = withGossip(counter, { marks, hops: 3, tell: 'anybody' });
