/** How the command calls a peer. In JSON, it has the names of the API. */
import type { PalRelation } from '../../node/control/request-handler.ts';

export function wordFor(relation: PalRelation): string {
  return relation === 'leeche' ? 'added you' : relation;
}
