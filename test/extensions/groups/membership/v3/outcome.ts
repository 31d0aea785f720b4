/** The result of the product's membership rules, in the terms of docs/protocol/membership.md. All ids are in hex. */
import { CREATION } from '../../../../../src/extensions/groups/membership/statement-types.ts';
import { V3State } from '../../../../../src/extensions/groups/membership/v3/v3-state.ts';
import { GrantTree } from '../../../../../src/extensions/groups/membership/v3/grant-tree.ts';
import { decodeV3Statement } from '../../../../../src/extensions/groups/membership/v3/statement-codec.ts';
import type { PeerId } from '../../../../../src/base/ids.ts';

/** Creation and the creator's reign are `''`. All lists are sorted. */
export interface Outcome {
  readonly reign: string;
  readonly counted: readonly string[];
  readonly inviters: 'members' | 'admins';
  /** Each existing grant, by id. */
  readonly grants: Readonly<Record<string, { person: string; role: string; isOpen: boolean }>>;
  /** For each device with an existing grant that is no key: which of its messages 1 to {@link MESSAGES} count. */
  readonly messages: Readonly<Record<string, readonly number[]>>;
  readonly secrets: readonly string[];
  readonly proposals: readonly string[];
}

export const MESSAGES = 8;

const shown = (id: string): string => (id === CREATION ? '' : id);

/** Verifies no signature. */
export function outcomeOf(creator: string, signed: readonly Uint8Array[], reign: string): Outcome {
  const tree = new GrantTree(
    creator as PeerId,
    signed.flatMap((one) => decodeV3Statement(one) ?? []),
  );
  const census = new V3State(tree, reign || CREATION);
  const grants = [...tree.grants.values()].filter((grant) => census.exists(grant));
  const numbers = Array.from({ length: MESSAGES }, (_, i) => i + 1);
  const counting = (device: PeerId) => numbers.filter((n) => tree.grantsOf(device).some((g) => census.admits(g, n)));
  const secrets = [...census.counted.values()].flatMap(({ id, statement }) =>
    statement.type === 'secret' ? { id, ...statement } : [],
  );
  const current = secrets.filter(({ id }) => !secrets.some(({ replaces }) => replaces.includes(id)));
  return {
    reign: shown(census.permissions.terms.reign),
    counted: [...census.counted.keys()].sort(),
    inviters: census.permissions.terms.inviters,
    grants: Object.fromEntries(
      grants.map((grant) => [
        shown(grant.id),
        { person: shown(grant.person.id), role: census.roleOf(grant), isOpen: census.isOpen(grant) },
      ]),
    ),
    messages: Object.fromEntries(grants.filter(({ isKey }) => !isKey).map(({ device }) => [device, counting(device)])),
    secrets: [...new Set(current.map(({ hash }) => hash))].sort(),
    proposals: census.proposals.map(({ id }) => id).sort(),
  };
}
