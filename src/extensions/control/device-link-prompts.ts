/**
 * The node's side of the command `hearsay link`, which adds a device to the user's own. It asks the user at the
 * terminal to confirm each new device, and matches each answer to its question by the code that both devices show.
 */
import { filter, firstValueFrom, Observable, Subject, takeUntil } from 'rxjs';
import type { Me, Newcomer } from '../devices/me-types.ts';

/** The replies to a `link` request: first the link, then each device that asks to be admitted with it. */
export type DeviceLinkUpdate =
  { readonly type: 'link'; readonly link: string } | ({ readonly type: 'newcomer' } & Newcomer);

/** The user's answer to whether a new device is theirs. `code` is the confirmation code on that device's screen. */
export interface LinkAnswer {
  readonly code: string;
  readonly isOurs: boolean;
}

export class DeviceLinkPrompts {
  readonly #me: Pick<Me, 'link' | 'devices' | 'devices$'>;
  /** The open prompts, by the confirmation code that both devices show. `node.me.link` bounds their number. */
  readonly #asked = new Map<string, (isOurs: boolean) => Promise<void>>();

  constructor(me: Pick<Me, 'link' | 'devices' | 'devices$'>) {
    this.#me = me;
  }

  /** Creates a link, which admits no device once its subscriber has unsubscribed. */
  open(): Observable<DeviceLinkUpdate> {
    return new Observable((subscriber) => {
      const codes: string[] = [];
      const left$ = new Subject<void>();
      const confirm = ({ name, code }: Newcomer): Promise<boolean> | boolean => {
        if (subscriber.closed) return false;
        codes.push(code);
        return new Promise((resolve) => {
          this.#asked.set(code, async (isOurs) => {
            const isHere = isOurs ? this.#another(left$) : undefined;
            resolve(isOurs);
            await isHere;
          });
          subscriber.next({ type: 'newcomer', name, code });
        });
      };
      this.#me.link({ confirm }).then(
        (link) => subscriber.next({ type: 'link', link }),
        (error: unknown) => subscriber.error(error),
      );
      return () => {
        left$.next();
        for (const code of codes) void this.answer({ code, isOurs: false });
      };
    });
  }

  /** Answers a prompt. After a yes, it resolves when the new device is online. */
  async answer({ code, isOurs }: LinkAnswer): Promise<void> {
    const answer = this.#asked.get(code);
    this.#asked.delete(code);
    await answer?.(isOurs);
  }

  /** Resolves once the user has another device, and it is online. Rejects if the client leaves first. */
  #another(left$: Observable<void>): Promise<unknown> {
    const before = new Set(this.#me.devices.map(({ id }) => id));
    const isHere = filter((devices: Me['devices']) => devices.some(({ id, online }) => online && !before.has(id)));
    return firstValueFrom(this.#me.devices$.pipe(isHere, takeUntil(left$)));
  }
}
