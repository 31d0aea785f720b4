/**
 * Runs an object under `withGossip` with `replay: false` in a group. Such an object stores its own state and is never
 * rebuilt from the log, so each method call is delivered to it exactly once, as messages are to an agent.
 */
import { fact, type Agent, type Bowl, type Effect } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import { RUMORS_PATH, SOURCE_PATH } from '../../marks/reserved-paths.ts';
import { dataIn } from '../../marks/payload-cbor-codec.ts';
import type { StaticSettings } from '../../wrapper/effects/route-effects.ts';
import { checked } from '../replicas/object/call-codec.ts';
import type { CheckedObject } from '../replicas/object/options.ts';
import { GeneratedValues } from '../replicas/object/generated-values.ts';
import { errorOf, failure } from '../../wrapper/effects/event-effects.ts';
import { andThen, attempt, type MaybePromise } from '../replicas/object/maybe-promise.ts';
import { GroupAgentRunner, type RuleOf } from './group-agent-runner.ts';
import type { AppLogView } from './app-log-view.ts';
import { payloadOf } from './app-message-codec.ts';

export function unloggedRun(
  target: CheckedObject,
  code: StaticSettings,
  view: AppLogView,
  bowl: Bowl,
): GroupAgentRunner {
  const { schemas, methods } = target;
  const generated = new GeneratedValues(target);
  const invoke = (method: string, data: unknown, by: PeerId): MaybePromise<unknown> => {
    run.isInside = true;
    try {
      return methods.get(method)!(...(target.by ? [data, by] : [data]));
    } finally {
      run.isInside = false;
    }
  };
  const agent: Agent = {
    onPoke({ mark, data: given }) {
      const data = generated.pin(mark, given);
      // Check before the method runs: this object stores its own state, so a refused call could not be undone.
      const payload = payloadOf(mark, schemas.get(mark), data);
      view.expectWritable(data, run.outbox.bytes + payload.length);
      const applied = invoke(mark, checked(schemas.get(mark)!, dataIn(payload)), view.me);
      return andThen(applied, (value): Effect[] => [
        fact([SOURCE_PATH], mark, data),
        ...generated.warnings(),
        { type: 'reply', value },
      ]);
    },
    onAgent: (wire, sign) =>
      wire === RUMORS_PATH && sign.type === 'fact' && schemas.has(sign.mark)
        ? attempt(
            () => andThen(invoke(sign.mark, sign.data, sign.by!), () => []),
            (error) => {
              const call = { id: sign.id!, method: sign.mark, data: sign.data, by: sign.by, isMine: false };
              return [failure('call-failed', error, { calls: [{ ...call, error: errorOf(error) }] })];
            },
          )
        : undefined,
  };
  const ruleOf: RuleOf = (mark) => (schemas.has(mark) ? { schema: schemas.get(mark)!, repeat: true } : undefined);
  const run: GroupAgentRunner = new GroupAgentRunner(agent, code, ruleOf, view, bowl);
  return run;
}
