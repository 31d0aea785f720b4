/** Checks a change of roles that comes from a page, or through the control socket. */
import * as z from 'zod';
import type { RoleChange } from './role-change-requests.ts';

const person = z.string().regex(/^[0-9a-f]{64}$/);

export const roleChange: z.ZodType<RoleChange, unknown> = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('role'), person, role: z.enum(['admin', 'member', 'reader']), now: z.boolean() }),
  z.strictObject({ type: z.literal('inviters'), inviters: z.enum(['members', 'admins']) }),
  z.strictObject({ type: z.literal('hand-over'), person, now: z.boolean() }),
  z.strictObject({ type: z.literal('take-over'), now: z.boolean() }),
  z.strictObject({ type: z.literal('follow'), person }),
  z.strictObject({ type: z.literal('upgrade') }),
]);
