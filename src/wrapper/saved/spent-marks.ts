/**
 * Remembers the marks under which an agent has had a message that no changed copy may follow. The agent can keep such a
 * message anywhere, and offer it in `onWatch` in a form that hearsay does not recognise.
 *
 *     flag       set by a message that                  then refuses an unknown answer
 *     true       has no hops left here                  always
 *     'signed'   somebody else has signed               unless that comes with a signature
 */
import { save, type Bowl, type Effect, type Mark } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { ruleOf, rulesOf, type MarkCodec } from '../../marks/define-marks.ts';

/** Up to 0.12, only a message for a label set a flag. */
const PREFIX = '/~/gossip/labelled/';
/** The marks whose flags cover the app's whole past. */
const COVERED_KEY = '/~/gossip/covered-marks';

type Flag = true | 'signed';

export class SpentMarks {
  readonly #marks: MarkCodec;

  constructor(marks: MarkCodec) {
    this.#marks = marks;
  }

  /**
   * Up to 0.12, nothing recorded the data under `repeat` or `signed`, so any of them may be spent. A mark that an
   * update adds may be the new name of any other.
   */
  start(isFirst: boolean, bowl: Bowl): void {
    const rules = [...(rulesOf(this.#marks) ?? [])];
    const covered = bowl.saved.get(COVERED_KEY) as readonly Mark[] | undefined;
    const added = rules.filter(([mark]) => covered?.includes(mark) !== true);
    if (covered !== undefined && added.length === 0) return;
    const earlier = [...bowl.saved.keys()].filter((key) => key.startsWith(PREFIX)).map((key) => bowl.saved.get(key));
    const flags = added.flatMap(([mark, { repeat, signed }]) => {
      if (covered !== undefined)
        return earlier.length > 0 ? this.#raise(mark, earlier.includes(true) || 'signed', bowl) : [];
      return !isFirst && (repeat === true || signed) ? this.#raise(mark, signed ? 'signed' : true, bowl) : [];
    });
    commit(
      [
        ...flags,
        save(
          COVERED_KEY,
          rules.map(([mark]) => mark),
        ),
      ],
      bowl,
    );
  }

  /** Call it ahead of the handler, which may keep the message and then fail. */
  note(mark: Mark, hops: number, by: PeerId | undefined, bowl: Bowl): void {
    if (hops === 0 || (by !== undefined && by !== bowl.our))
      commit(this.#raise(mark, hops === 0 || 'signed', bowl), bowl);
  }

  refuses(mark: Mark, hasSignature: boolean, { saved }: Bowl): boolean {
    const flag = saved.get(PREFIX + mark);
    return flag === true || (flag === 'signed' && !hasSignature);
  }

  /** The node itself offers items. */
  #raise(mark: Mark, flag: Flag, { saved }: Bowl): readonly Effect[] {
    const before = saved.get(PREFIX + mark);
    if (before === true || before === flag) return [];
    return this.#marks.has(mark) && ruleOf(this.#marks, mark)?.key === undefined ? [save(PREFIX + mark, flag)] : [];
  }
}

/** A failed write restarts the agent, which then gets its message again. */
function commit(effects: readonly Effect[], bowl: Bowl): void {
  if (effects.length > 0)
    hostOf(bowl)
      .commit(effects)
      ?.catch(() => undefined);
}
