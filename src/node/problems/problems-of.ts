/** Connects a starting node to its collection of problems. */
import type { NodeSetup } from '../groups-part.ts';
import { PROBLEMS, type ProblemsOption } from './problems-option.ts';
import { Problems } from './problems.ts';

/** A node prints its problems unless it has a logger, is quiet, or is simulated. */
export function problemsOf({ given, identity, events, surroundings }: NodeSetup): Problems {
  const option = (Reflect.get(given, PROBLEMS) ?? {}) as ProblemsOption;
  const problems = (option.shared ??= new Problems(identity.id, !(given.logger ?? option.isQuiet ?? surroundings)));
  events.stream.subscribe((event) => {
    if (event.type === 'keeper-refused') problems.note(undefined, { name: event.reason });
  });
  return problems;
}
