/**
 * `hearsay link`: whoever types it is asked about each new device. The question of `node.me.link` goes to the terminal,
 * and the answer comes back by the code that both devices show.
 */
import { filter, firstValueFrom, Observable, Subject, takeUntil } from 'rxjs';
import type { Me, Newcomer } from '../../groups/devices/me.ts';

/** First the link, then each device that has it and wants to be let in. */
export type DeviceLinkUpdate =
  { readonly type: 'link'; readonly link: string } | ({ readonly type: 'newcomer' } & Newcomer);

/** What the user says about the device that shows this code. */
export interface LinkAnswer {
  readonly code: string;
  readonly isOurs: boolean;
}

export class DeviceLinkPrompts {
  readonly #me: Pick<Me, 'link' | 'devices' | 'devices$'>;
  /** By code. `Me.link` has bounds for them. */
  readonly #asked = new Map<string, (isOurs: boolean) => Promise<void>>();

  constructor(me: Pick<Me, 'link' | 'devices' | 'devices$'>) {
    this.#me = me;
  }

  /** Makes a link, which lets nobody in once its subscriber has left. */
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

  /** After a yes, resolves when the device is here. */
  async answer({ code, isOurs }: LinkAnswer): Promise<void> {
    const answer = this.#asked.get(code);
    this.#asked.delete(code);
    await answer?.(isOurs);
  }

  /** Resolves once we have one more device, and it has come. Rejects if nobody waits for it any more. */
  #another(left$: Observable<void>): Promise<unknown> {
    const before = new Set(this.#me.devices.map(({ id }) => id));
    const isHere = filter((devices: Me['devices']) => devices.some(({ id, online }) => online && !before.has(id)));
    return firstValueFrom(this.#me.devices$.pipe(isHere, takeUntil(left$)));
  }
}
