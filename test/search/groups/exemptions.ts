/**
 * What the checkers let pass, since a mend would make members count differently from nodes of release 9ff840f.
 * `--strict <name>` checks it all the same.
 */
export interface Exemption {
  readonly limit: string;
  readonly checker: string;
  /** A seed whose history then fails. Any change of the sources or the steps may need another. */
  readonly seed: number;
}

export const EXEMPTIONS = {
  'founder-gone': {
    limit: 'Once the founder has left, nobody can remove those whom she let in',
    checker: 'calls-take-effect',
    seed: 381,
  },
  'removal-undone': {
    limit: 'A removal stops counting if its author is removed by somebody who had not seen it',
    checker: 'removed-stay-out',
    seed: 71,
  },
  'text-stays': {
    limit: 'The text of a message that was sent under v2 and taken back stays on the disks of members',
    checker: 'erased',
    seed: 17,
  },
} as const satisfies Record<string, Exemption>;

export type ExemptionName = keyof typeof EXEMPTIONS;
