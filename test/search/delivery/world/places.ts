/**
 * The two tables of "Where a message is" in src/runtime/README.md. A history has met a cell if a message was in the
 * row's place at the column's event. The model then judges what became of it, as of any other message.
 */
import type { Exchange, RelayTerms } from '../../../../src/runtime/exchange/exchange.ts';
import { HELD_KEYS, QUARANTINE_KEYS } from '../../../../src/wrapper/saved/reserved-names.ts';
import { machine } from '../../machine/machine.ts';
import { numbersIn } from './app.ts';
import type { Device } from './device.ts';
import { PROBES } from './probes.ts';

export type Column = 'a block' | 'a close' | 'a crash' | 'a failed write';

/** What `PLACE_PROBES` shows of a runner. */
export interface Places {
  readonly exchange: Exchange<RelayTerms> | undefined;
  readonly saved: ReadonlyMap<string, unknown>;
  readonly isHandling: boolean;
  readonly hasPublication: boolean;
  readonly observables: number;
}

export function noteCells({ id, core, phone, world }: Device, column: Column): void {
  const places = PROBES.places.get(id)?.();
  if (core === undefined || places?.exchange === undefined) return;
  const { exchange, saved } = places;
  const { written } = exchange.parts.log;
  const keys = [...saved.keys()];
  const held = keys
    .filter((key) => HELD_KEYS.subjectOf(key) !== undefined)
    .flatMap((key) => [...numbersIn((saved.get(key) as { rumor: Uint8Array }).rumor)])
    .map((number) => world.ledger.message(number).by);
  const rows = {
    'a received message in The log': exchange.handed + 1 < written,
    "a received message in The runner's queue": places.isHandling,
    'a received message in `incoming`': machine.time.nowMs < core.waitsUntilMs.incoming,
    'a received message in An open Observable': places.observables > 0,
    'a received message in The buffer for a late listener': keys.some((key) => key.startsWith('/~/inbox/message/')),
    'a received message in Proxy passing': held.some((by) => by !== phone),
    'a received message in The quarantine': keys.some((key) => QUARANTINE_KEYS.subjectOf(key) !== undefined),
    "an own message in The runner's queue": places.hasPublication,
    'an own message in `outgoing`': machine.time.nowMs < core.waitsUntilMs.outgoing,
    'an own message in Proxy passing': held.includes(phone),
    'an own message in The log, not on disk yet': exchange.fates.newest > written,
  };
  for (const [row, isThere] of Object.entries(rows)) if (isThere) world.cells.add(`${row}: ${column}`);
}
