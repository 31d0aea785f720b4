/**
 * Logs the events of a node and its agents: peers, topics, reasons, addresses and counts. It never logs payloads, nor
 * an error's value or cause, because an app's error may quote data. It logs no ids of rumors either: they are hashes,
 * from which data can be guessed.
 */
import type { Observable } from 'rxjs';
import { isQuietStranded } from '../../base/stranded-event.ts';
import { TokenBucket } from '../../base/util/token-bucket.ts';
import type { Rumor } from '../../base/agent.ts';
import type { Clock } from '../../base/clock.ts';
import { HearsayError } from '../../base/errors.ts';
import type { NodeEvent } from '../../network/peers/node-events.ts';
import type { RunningApp } from '../handles/running-app.ts';

/** The structured part of a line in the log. @category Basics */
export type LogFields = Readonly<Record<string, string | number | boolean>>;

/**
 * The logger that an app gives to a node. Each method takes an object of structured fields and a message, as in the
 * logging library pino. The node does not catch exceptions that these methods throw.
 * @category Basics
 */
export interface Logger {
  /** Logs at the debug level. It is called when an app publishes, receives or forwards a rumor. */
  debug(fields: LogFields, text: string): void;
  /** Logs routine events of the node, such as changes of its links and pals, and its attempts to dial peers. */
  info(fields: LogFields, text: string): void;
  /**
   * Logs the warnings of the node and its apps, for example that a peer violated the protocol, that this node refused a
   * connection, or that rumors were dropped before an offline pal received them.
   */
  warn(fields: LogFields, text: string): void;
  /** Called for faults of this node and its agents: damaged data, failed handlers and writes, and stopped agents. */
  error(fields: LogFields, text: string): void;
}

type Level = keyof Logger;

/** The log level of each node event. Events that are not listed have the level `info`. */
const NODE_LEVELS: Partial<Record<NodeEvent['type'], Level>> = {
  'port-changed': 'warn',
  'port-shared': 'warn',
  refused: 'warn',
  misbehaved: 'warn',
  'members-unreached': 'warn',
  'nearby-failed': 'warn',
  dropped: 'warn',
  'keeper-refused': 'warn',
  'outbox-trimmed': 'warn',
  'many-friends': 'warn',
  'invite-elsewhere': 'warn',
  'invite-failed': 'warn',
  'invite-not-cancelled': 'warn',
  'no-commands': 'warn',
  'gone-back': 'warn',
  damaged: 'error',
  'trust-lost': 'error',
  stopped: 'error',
};

/** The errors of an agent or the node. An agent's other events are warnings, except for some of `stranded`. */
const ERRORS: ReadonlySet<string> = new Set(['failed', 'store-failed', 'stopped']);

/**
 * Log lines with the same text are rate-limited, since peers can cause them without end. This many may be logged in a
 * burst (our choice).
 */
const BURST_LINES = 200;
const LINES_PER_SECOND = 5;

type LoggedApp = Pick<RunningApp, 'name' | 'events$' | 'delivered$' | 'relayed$'> & {
  readonly published$: Observable<Rumor>;
};

export function logNode(given: Logger, clock: Clock, events$: Observable<NodeEvent>): void {
  const logger = bounded(given, clock);
  events$.subscribe((event) => {
    const { type, error, ...fields } = { error: undefined, ...event };
    logger[NODE_LEVELS[type] ?? (ERRORS.has(type) ? 'error' : 'info')]({ ...plain(fields), ...ofError(error) }, type);
  });
}

export function logApp(given: Logger, clock: Clock, app: LoggedApp): void {
  const logger = bounded(given, clock);
  const topic = app.name;
  logEvents(given, clock, topic, app.events$);
  for (const event of ['published', 'received', 'relayed'] as const) {
    const rumors$: Observable<Rumor> = event === 'received' ? app.delivered$ : app[`${event}$`];
    rumors$.subscribe(({ mark, hops, src }) => logger.debug({ topic, mark, hops, peer: src }, event));
  }
}

function logEvents(given: Logger, clock: Clock, topic: string, events$: LoggedApp['events$']): void {
  const logger = bounded(given, clock);
  events$.subscribe((event) => {
    const { name, peer, reason, count, error } = event;
    if (name.startsWith('pal-') || name in NODE_LEVELS) return; // The node logs these.
    // Omit a reason that comes from an error of a handler or a schema, because it may quote the message's data.
    const safeReason = error !== undefined || name === 'invalid-data' ? undefined : reason;
    const level = isQuietStranded(event) ? 'info' : 'warn';
    logger[ERRORS.has(name) ? 'error' : level](
      { topic, ...plain({ peer, reason: safeReason, count }), ...ofError(error) },
      name,
    );
  });
}

/** Rate-limits a logger by text. The next line with the same text reports how many were skipped. */
function bounded(logger: Logger, clock: Clock): Logger {
  const kinds = new Map<string, { readonly lines: TokenBucket; skipped: number }>();
  const write = (level: Level) => (fields: LogFields, text: string) => {
    const nowMs = clock.now();
    const kind = kinds.get(text) ?? { lines: new TokenBucket(LINES_PER_SECOND, BURST_LINES, nowMs), skipped: 0 };
    kinds.set(text, kind);
    if (kind.lines.take(0, nowMs) > 0) {
      kind.skipped += 1;
      return;
    }
    kind.lines.take(1, nowMs);
    logger[level](kind.skipped === 0 ? fields : { ...fields, skipped: kind.skipped }, text);
    kind.skipped = 0;
  };
  return { debug: write('debug'), info: write('info'), warn: write('warn'), error: write('error') };
}

function ofError(error: Error | undefined): LogFields {
  if (!(error instanceof HearsayError)) return {};
  const { code, field, rule, value } = error;
  // An error's `value` may quote app data, so it is logged only for a failed handshake, whose reasons are fixed.
  return {
    code,
    field,
    ...(rule !== undefined && { rule }),
    ...(code === 'HEARSAY_HANDSHAKE_FAILED' && { reason: String(value) }),
  };
}

function plain(fields: Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>): LogFields {
  const set = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(
    set.map(([name, value]) => [name, typeof value === 'object' ? value.join(' ') : value]),
  ) as LogFields;
}
