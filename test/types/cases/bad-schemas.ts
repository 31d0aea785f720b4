/** Claim: a value that is not a schema does not compile. */
import * as z from 'zod';
import { defineMarks } from '../../../src/marks/define-marks.ts';

defineMarks({ rumor: 'string' }); // expect: TS2322
defineMarks({ rumor: (value: string) => value }); // expect: TS2322
defineMarks({ rumor: { schema: z.string(), repeat: 'yes' } }); // expect: TS2322
defineMarks({ rumor: { schema: z.string(), signed: false } }); // expect: TS2322
