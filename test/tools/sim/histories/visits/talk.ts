/** The marks and options of the histories with `pass`, and of those with direct replies. Both also have posts. */
import * as z from 'zod/mini';
import type { GossipApp } from '../../../../../src/node/running-app.ts';
import { DAY } from '../world.ts';
import { hasPass } from './seeds.ts';
import type { Visitor } from './visitor.ts';

export const PASS_WAIT_MS = DAY;

export interface Passing {
  readonly pass: true | 'stem';
  readonly passWaitMs?: number;
}

/** Four seeds in a row have the four settings. */
export function passingOf(seed: number): Passing | undefined {
  if (!hasPass(seed)) return undefined;
  return { pass: seed % 2 === 0 ? 'stem' : true, ...(seed % 4 < 2 && { passWaitMs: PASS_WAIT_MS }) };
}

/** A `rumor` is a plain message, and a `word` is a reply. */
export function talkSchemas(isDirect: boolean) {
  const schema = z.object({ text: z.string(), ballast: z.string() });
  return { rumor: schema, word: { schema, ...(isDirect && ({ signed: true, direct: true } as const)) } };
}

export const talkOf = ({ app }: Visitor) => app as unknown as GossipApp<ReturnType<typeof talkSchemas>>;
