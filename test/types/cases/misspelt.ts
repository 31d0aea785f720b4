/** Claim: a misspelt option of a mark or an event does not compile, nor does a misspelt name of a report. */
import * as z from 'zod';
import { defineMarks, withGossip, type AgentEvent, type EventSchemas, type MarkSchemas } from '../../../src/index.ts';

const schema = z.string();
defineMarks({ plain: schema, line: { schema, sigend: true } }); // expect: TS2322
defineMarks({ plain: schema, note: { schema, audiance: () => ({}) } }); // expect: TS2322
withGossip({}, { events: { line: { schema, sigend: true } } }); // expect: TS2769
const events = { plain: schema, line: { schema, sigend: true } };
withGossip({}, { events }); // expect: TS2769

defineMarks({ line: { schema, signed: true, audience: (to) => ({ to: [{ person: to }] }) } });
withGossip({}, { events: { line: { schema, signed: true, audience: (to) => ({ to: [{ person: to }] }) } } });
export const marksOf = <S extends MarkSchemas>(schemas: S): unknown => defineMarks(schemas);
export const appOf = <E extends EventSchemas>(given: E): unknown => withGossip({}, { events: given });

declare const event: AgentEvent;
void (event.name === 'strandd'); // expect: TS2367
void (event.name === 'stranded' || event.name === 'mine:full');
