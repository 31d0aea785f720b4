/** The parts of `app.present`, `app.members$` and `app.ask` that need no agent. */
import { defer, map, type Observable } from 'rxjs';
import { expectText, optionsOf } from '../../base/argument-checks.ts';
import { expect, HearsayError } from '../../base/errors.ts';
import { isPeerId, type PeerId } from '../../base/ids.ts';
import type { Traits } from '../../base/traits.ts';
import type { Member, Members } from '../../wrapper/room/member-types.ts';

/** Gives each subscriber the joins and leavings since its own last emission. */
export function withChanges(lists: Observable<readonly Member[]>): Observable<Members> {
  return defer(() => {
    let last: readonly Member[] = [];
    return lists.pipe(
      map((all) => {
        const members = { all, joined: without(all, last), left: without(last, all) };
        last = all;
        return members;
      }),
    );
  });
}

function without(these: readonly Member[], those: readonly Member[]): readonly Member[] {
  const ids = new Set(those.map(({ id }) => id));
  return these.filter(({ id }) => !ids.has(id));
}

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function signalIn(options: { readonly signal?: AbortSignal | undefined } | undefined): AbortSignal | undefined {
  const { signal } = optionsOf(options, ['signal']);
  expect(signal === undefined || typeof signal?.aborted === 'boolean', 'signal', 'to be an AbortSignal', signal);
  return signal;
}

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function expectPresence(hasPresence: boolean): void {
  expect(hasPresence, 'presence', 'to be an option of `withGossip`, for `present` and `members$`', undefined);
}

/** @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_UNKNOWN_MARK` */
export function expectQuestion(id: string, mark: string, isRequest: Traits['isRequest']): asserts id is PeerId {
  expect(isPeerId(id), 'id', 'to be the id of a friend or a member', id);
  expectText('event', mark);
  if (!isRequest(mark))
    throw wrongCall(mark, `\`app.ask\` needs an event with a reply, as in \`${mark}: { schema, reply }\`.`);
}

export function notPublished(request: string): HearsayError {
  return wrongCall(request, `\`${request}\` has \`reply\`, so send it with \`app.ask\`.`);
}

function wrongCall(mark: string, message: string): HearsayError {
  return new HearsayError('HEARSAY_UNKNOWN_MARK', { field: 'event', message, value: mark });
}
