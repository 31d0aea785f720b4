/** The hooks through which `GossipRun` calls a replicated object during one run. */
import type { Bowl, MarkedData } from '../../../base/agent.ts';
import type { ObjectHooks } from '../../../wrapper/object-hooks.ts';
import { callLogOf } from './call-log.ts';
import { outdated } from './object-events.ts';
import type { CheckedObject } from './options.ts';
import { outdatedAtStart } from './quarantined-calls.ts';

export function hooksOf(object: CheckedObject, bowl: Bowl): ObjectHooks {
  /** True for a class, until it has emitted `outdated` for a quarantined call. */
  let reportsOutdated = object.layer?.isData !== true;
  return {
    log: callLogOf(bowl, object),
    quarantined({ data }) {
      const notice = reportsOutdated ? [outdated((data as MarkedData).mark)] : [];
      reportsOutdated = false;
      return notice;
    },
    restarted(readable, now) {
      const notice = reportsOutdated ? outdatedAtStart(readable, now) : [];
      reportsOutdated &&= notice.length === 0;
      return notice;
    },
  };
}
