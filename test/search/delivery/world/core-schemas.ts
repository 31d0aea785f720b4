/** The marks of the core's app, in each person's version. */
import * as z from 'zod';
import type { PeerId } from '../../../../src/base/ids.ts';
import type { History } from '../history.ts';
import { isSigned, type Setup } from '../tables/core.ts';
import { hasMark, LABEL, type Data, type Version } from './app.ts';

export interface Line extends Data {
  readonly note?: string;
  /** Code that filters, refuses or throws does so for this line. */
  readonly odd?: true;
}

interface Port {
  /** The app's state, which an `audience` reads. */
  impostor(): PeerId | undefined;
  refused(line: Line): void;
}

export function lineSchemas(settings: History['settings'], setup: Setup, version: Version, port: Port) {
  const fields = z.object({
    text: z.string(),
    odd: z.literal(true).optional(),
    to: z.string().optional(),
    ...(setup.schema !== 'forgets' && { person: z.string().optional() }),
    ...(setup.schema !== 'drops' && version !== 'strict' && { note: z.string().optional() }),
    ...(setup.schema === 'defaults' && { mood: z.string().default('calm') }),
  });
  const strict = fields.refine((line) => {
    if (line.odd) port.refused(line as Line);
    return !line.odd;
  });
  function readersFor(person: PeerId) {
    const impostor = port.impostor();
    // Nothing keeps the readers of a line that is changed and rebuilt, so here the answer moves and they stay.
    if (impostor && setup.outgoing === 'rewrites') return [{ person }, { label: 'nobody' }];
    return [{ person: impostor ?? person }];
  }
  const audience = ({ to, person }: Line) =>
    person ? { to: readersFor(person) } : to ? { to: [{ label: LABEL }] } : {};
  const line = {
    schema: (version === 'strict' ? strict : fields) as z.ZodType<Line, Line>,
    ...(!settings.byContent && { repeat: true as const }),
    ...(isSigned(settings) && { signed: true as const }),
    ...(settings.addressed && { audience }),
  };
  return { line, ...(hasMark(version, 'extra-line') && { 'extra-line': line }) } as { readonly line: typeof line };
}
