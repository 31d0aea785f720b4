/** The host reviews the backlogs once an event is written, when the messages behind its `configure` are in the log. */
import type { Effect } from '../../base/agent.ts';
import type { RumorId } from '../../base/ids.ts';

/** Marks each change of the config among an event's effects so far as preceding this new message. */
export function noteFollower(effects: Effect[], id: RumorId): void {
  for (const [at, effect] of effects.entries())
    if (effect.type === 'report' && effect.report.type === 'config' && effect.report.followedBy === undefined)
      effects[at] = { ...effect, report: { ...effect.report, followedBy: id } };
}
