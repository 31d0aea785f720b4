/** The events with `reply`, which `app.ask` sends to one peer. They are no marks of the app, so none is published. */
import type { Mark } from '../../base/agent.ts';
import { expect } from '../../base/errors.ts';
import { defineMarks, type MarkCodec } from '../../marks/define-marks.ts';
import { kindOf } from '../../marks/payload-cbor-encoder.ts';
import { isSchema } from '../../marks/schema-validation.ts';
import type { Message } from '../intercept/operator-types.ts';
import { eventMarks } from './event-marks.ts';

export interface Requests {
  readonly questions: MarkCodec;
  readonly replies: MarkCodec;
  /** @throws HearsayError `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE` */
  encode(mark: Mark, data: unknown, maxBytes: number): Uint8Array;
  /** @throws HearsayError `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE` */
  encodeReply(mark: Mark, result: unknown, maxBytes: number): Uint8Array;
  hasHandler(mark: Mark): boolean;
  /** Calls the handler, which may throw or return a promise. */
  answer(request: Message, nowMs: number): unknown;
}

type EventTable = ReturnType<typeof eventMarks>;

/**
 * Reads the option `events`. The result's `marks` lack the requests, and its `events` have them.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 */
export function withRequests(given: unknown): EventTable & {
  readonly asked?: { readonly questions: MarkCodec; readonly replies: EventTable };
} {
  const all = kindOf(given) === 'an object' ? Object.entries(given as Record<Mark, Record<string, unknown>>) : [];
  const requests = all.filter(([, event]) => hasReply(event));
  if (requests.length === 0) return eventMarks(given);
  for (const [mark, { schema: _schema, reply, ...others }] of requests) {
    expect(isSchema(reply), `events.${mark}.reply`, 'to be a schema', kindOf(reply));
    const names = Object.keys(others).join(', ');
    expect(
      names === '',
      `events.${mark}`,
      'to have only `schema` beside `reply`, since the link proves who asks',
      names,
    );
  }
  const questions = eventMarks(Object.fromEntries(requests.map(([mark, { schema }]) => [mark, { schema }])));
  const replies = eventMarks(Object.fromEntries(requests.map(([mark, { reply }]) => [mark, reply])));
  const others = all.filter(([, event]) => !hasReply(event));
  const published = others.length > 0 ? eventMarks(Object.fromEntries(others)) : undefined;
  const events = new Map(published?.events);
  for (const [mark, event] of questions.events) events.set(mark, { ...event, isRequest: true });
  const { marks = defineMarks({}), liveMarks = new Set<Mark>() } = published ?? {};
  return { marks, events, liveMarks, asked: { questions: questions.marks, replies } };
}

function hasReply(event: unknown): boolean {
  return !isSchema(event) && Object.hasOwn(Object(event) as object, 'reply');
}
