import { expect, test } from '@jest/globals';
import { count, firstValueFrom, from, map } from 'rxjs';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { OriginTracer } from '../../../src/wrapper/intercept/origin-tracer.ts';

test.each(['src', 'by', 'person'])('a summary of inputs that differ in `%s` lacks only that field', async (field) => {
  const tracer = new OriginTracer();
  const fields = { src: 'ann', by: 'bob', person: 'cat' };
  const inputs = [fields, { ...fields, [field]: 'eve' }].map((one) => ({ mark: 'chat', data: 1, ...one }) as Message);
  const summary$ = tracer.apply(
    (all$) =>
      all$.pipe(
        count(),
        map((data) => ({ mark: 'count', data })),
      ),
    from(inputs.map((input) => tracer.admit(input))),
  );
  expect((await firstValueFrom(summary$)).origin.fields).toEqual({ ...fields, [field]: undefined });
});
