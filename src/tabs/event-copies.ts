/**
 * `everyTab`: gives the targets of the other open tabs a copy of each event, at most once. Only the delivery in the tab
 * with the node is durable.
 */
import { merge, Subject, tap, type Observable } from 'rxjs';
import type { MarkedData, Rumor } from '../base/agent.ts';
import type { RumorId } from '../base/ids.ts';
import { keepNewest } from '../base/util/fifo-eviction.ts';
import { ruleOf } from '../marks/define-marks.ts';
import { validate } from '../marks/schema-validation.ts';
import { fingerprintOf } from '../wrapper/intercept/fingerprint.ts';
import type { AgentParts } from '../wrapper/intercept/intercepted.ts';
import { TARGET, type Copies } from '../wrapper/intercept/interception.ts';
import { newId } from './action-entries.ts';
import type { Holder, Sender } from './roving-app.ts';

/** More than the messages that come again after a holder has ended (our choice). */
const MAX_SHOWN = 1_024;

export interface CopyNews {
  readonly copy?: Rumor;
  /** An event of the user, before its schema. A tab knows `user` only once it has had the node. */
  readonly own?: MarkedData & { readonly id: RumorId; readonly user: Sender | undefined };
}

export class EventCopies implements Copies {
  show: Copies['show'];
  isShowing = false;
  readonly #parts: AgentParts;
  readonly #holder: Pick<Holder, 'user'>;
  readonly #post: (news: CopyNews) => void;
  readonly #copies = new Subject<Rumor>();
  readonly #shown = new Set<string>();

  constructor(parts: AgentParts, holder: Pick<Holder, 'user'>, post: (news: CopyNews) => void) {
    this.#parts = parts;
    this.#holder = holder;
    this.#post = post;
  }

  /** The target `{}` has no delivery but the one to a subscriber. */
  around(received$: Observable<Rumor>): Observable<Rumor> {
    const hasHandlers = this.#parts.source.onAgent !== undefined;
    return merge(hasHandlers ? received$ : received$.pipe(tap((rumor) => this.delivered(rumor))), this.#copies);
  }

  delivered(copy: Rumor): void {
    this.#isNew(copy);
    this.#post({ copy });
  }

  sent({ mark, data: given }: MarkedData): void {
    try {
      const data = structuredClone(this.#parts.source[TARGET]?.toWire({ mark, data: given }));
      this.#post({ own: { mark, data, id: newId(32) as RumorId, user: this.#holder.user } });
    } catch {
      // Nor can such an event be published, which is reported.
    }
  }

  hear({ copy, own }: CopyNews): void {
    const rumor = own === undefined ? copy : this.#asReceived(own);
    if (rumor === undefined || !this.#isNew(rumor)) return;
    const { hops: _hops, ...event } = rumor;
    this.isShowing = true;
    this.show?.(event);
    this.#copies.next(rumor);
    this.isShowing = false;
  }

  end(): void {
    this.#copies.complete();
  }

  #asReceived({ mark, data, id, user = this.#holder.user }: NonNullable<CopyNews['own']>): Rumor | undefined {
    const rule = ruleOf(this.#parts.marks, mark);
    const checked = rule && validate(rule.schema, data);
    if (user === undefined || checked?.ok !== true) return undefined;
    return { mark, data: checked.value, id, hops: 0, ageMs: 0, src: user.id, by: user.id, person: user.person };
  }

  /** `incoming` can make several events of one message. */
  #isNew({ id, mark, data }: Rumor): boolean {
    const key = `${id} ${fingerprintOf(data)} ${mark}`;
    if (this.#shown.has(key)) return false;
    keepNewest(this.#shown.add(key), MAX_SHOWN);
    return true;
  }
}
