/** Makes invites and uses those of friends, on top of the pals agent. For `node.pals` and groups. */
import { defer, filter, firstValueFrom, ignoreElements, map, merge, Observable, takeUntil, throwIfEmpty } from 'rxjs';
import { systemClock } from '../base/clock.ts';
import { primitives } from '../base/crypto/index.ts';
import { expect, HearsayError } from '../base/errors.ts';
import type { ErrorCode } from '../base/errors.ts';
import { readHex } from '../base/ids.ts';
import type { PeerId } from '../base/ids.ts';
import type { NodeLimits } from '../base/limits.ts';
import type { Identity } from '../transport/identity.ts';
import { RETRY_FOR_MS } from './core/gestures.ts';
import type { PalsEvent } from './core/types.ts';
import { createInvite, INVITE_LIFE_MS, parseInvite } from './invite-link.ts';
import { MAX_PEOPLE, tokenHash } from './invite-table.ts';
import type { SavedInvite, InviteFilter } from './invite-table.ts';
import type { InviteContent, InvitePurpose } from './invite-link.ts';
import { TOKEN_BYTES } from './messages.ts';
import type { PalsCommand, RedeemAnswer } from './messages.ts';
import { commandPals } from './pals-port.ts';
import type { PalsPort } from './pals-port.ts';

/** The parts of the node that invites need. */
export interface InvitePort {
  readonly identity: Identity;
  /** What our user wants to be called. Invites show it. */
  name?(): string | undefined;
  /** Ms since 1970. */
  now(): number;
  /** Where others can dial this node, best first. May wait for the first address. */
  addresses(): Promise<readonly string[]>;
  /** Where this node would dial a peer, best first. */
  addressesOf(peer: PeerId): readonly string[];
  /**
   * Resolves once there is a link to the peer.
   * @throws HearsayError `HEARSAY_UNREACHABLE`, `HEARSAY_HANDSHAKE_FAILED`, `HEARSAY_CLOCK_SKEW`, `HEARSAY_REFUSED`
   */
  connect(addresses: readonly string[], peer: PeerId): Promise<void>;
  /** Resolves once both sides have answered each other's subscriptions. @throws HearsayError `HEARSAY_TIMEOUT` */
  barrier(peer: PeerId): Promise<void>;
}

/** Our choice: as long as a gesture is retried. */
const MAX_INVITE_LIFE_MS = RETRY_FOR_MS;

/** In place of an invite that is not in the table. */
const NONE: SavedInvite = { expiresMs: 0, people: 0, by: [] };

export interface InviteOptions {
  /**
   * How many people can use the link, 1 to 32. Each takes one place, also by opening it twice.
   * @defaultValue 1
   */
  readonly people?: number | undefined;
  /** How long it is valid, 1 ms to 30 days. @defaultValue 7 days */
  readonly ttlMs?: number | undefined;
}

export class Invites {
  readonly #app: PalsPort;
  readonly port: InvitePort;
  readonly #limits: NodeLimits;
  /** Set by the node's groups, which have to end a link that any member can honour before the table forgets it. */
  beforeRevoke: ((which: InviteFilter) => Promise<void> | undefined) | undefined;
  /** Set by the node's groups: whether our user has lost the right to invite people to that group. */
  isBarred: ((group: string) => boolean) | undefined;

  constructor(app: PalsPort, port: InvitePort, limits: NodeLimits) {
    this.#app = app;
    this.port = port;
    this.#limits = limits;
  }

  /** All that we made, also used and expired ones. */
  get all(): readonly SavedInvite[] {
    return this.#app.peek('/invites') as readonly SavedInvite[];
  }

  /** @param token in hex */
  of(token: string): SavedInvite | undefined {
    return this.#app.peek(`/invite/${token}`) as SavedInvite | undefined;
  }

  /** @returns the link. See `node.pals.invite` */
  async make(
    options: InviteOptions & Pick<SavedInvite, 'group' | 'isOwn'> & { readonly for?: InvitePurpose | undefined },
  ): Promise<string> {
    const { ttlMs = INVITE_LIFE_MS, people = 1, group, isOwn = false } = options;
    expectCount('ttlMs', ttlMs, MAX_INVITE_LIFE_MS);
    expectCount('people', people, isOwn ? 1 : MAX_PEOPLE);
    const token = primitives().randomBytes(TOKEN_BYTES);
    const expiresMs = this.port.now() + ttlMs;
    const link = await this.write({ token, expiresMs, for: options.for });
    const guest = options.for === 'guest' && { isGuest: true };
    await this.add({ [tokenHash(token)]: { expiresMs, people, by: [], group, isOwn, ...guest } });
    return link;
  }

  /** Writes a link. By default, it leads to this node. */
  async write(
    link: Pick<InviteContent, 'token' | 'expiresMs' | 'for' | 'group'> & Partial<Pick<InviteContent, 'addresses'>>,
  ): Promise<string> {
    const { identity } = this.port;
    const { addresses = await this.port.addresses() } = link;
    return createInvite({ identity, name: this.port.name?.(), ...link, addresses });
  }

  /** @param invites by the hashes of their tokens */
  add(invites: Readonly<Record<string, SavedInvite>>): Promise<void> {
    return this.command({ type: 'invite', invites });
  }

  /** See `node.pals.placesLeft`. */
  placesLeft(link: string): number {
    const token = this.#ownToken(link);
    const { people, by, expiresMs, group, isOwn }: SavedInvite = this.of(readHex(token, 0, TOKEN_BYTES)) ?? NONE;
    if (typeof group === 'string' && isOwn !== true && this.isBarred?.(group) === true) return 0;
    return expiresMs > this.port.now() ? Math.max(0, people - by.length) : 0;
  }

  /** See `node.pals.uninvite`. @param others the invites to take back without a link */
  async revoke(link: string | undefined, others: InviteFilter = {}): Promise<void> {
    const which = link === undefined ? others : { token: this.#ownToken(link) };
    await this.beforeRevoke?.(which);
    await this.#end(which, false);
  }

  /** The invites to this group lead nowhere from now on. */
  leave(group: string): Promise<void> {
    return this.#end({ group }, true);
  }

  #end(which: InviteFilter, isLeft: boolean): Promise<void> {
    return this.command({ type: 'end', which, isLeft });
  }

  /** @returns the token @throws HearsayError `HEARSAY_BAD_INVITE` for the link of another node */
  #ownToken(link: string): Uint8Array {
    const { inviter, token } = parseInvite(link, 0);
    if (inviter === this.port.identity.id) return token;
    throw new HearsayError('HEARSAY_BAD_INVITE', {
      field: 'link',
      message: 'Another device made this link, so only that one knows it.',
    });
  }

  /** See `node.pals.redeem`. @param isForGroup the caller joins the group, so the link may be for guests */
  async redeem(link: string, isForGroup = false): Promise<PeerId> {
    const { inviter, addresses, token, isGuest = false, group } = parseInvite(link, this.port.now());
    if ((isGuest && !isForGroup) || group !== undefined)
      throw new HearsayError('HEARSAY_BAD_INVITE', {
        field: 'link',
        message: `This link leads into a group${isGuest ? ', and makes no friends' : ''}. Use it with node.accept(link), or "hearsay chat".`,
      });
    if (inviter === this.port.identity.id) {
      throw new HearsayError('HEARSAY_BAD_INVITE', {
        field: 'link',
        message: 'This is your own invite. Send it to a friend, who can redeem it.',
      });
    }
    await this.port.connect(addresses, inviter);
    const hash = tokenHash(token);
    const answers = this.#app.watch('/redeems').pipe(
      map(({ data }) => data as RedeemAnswer),
      filter((answer) => answer.peer === inviter && answer.hash === hash),
    );
    // `merge` subscribes to the answers before it sends the command, so that none is missed.
    const type = isGuest ? 'redeem-as-guest' : 'redeem';
    const asked = defer(() => this.command({ type, peer: inviter, token })).pipe(ignoreElements());
    const { refused } = await this.#first(merge(answers, asked), 'The inviter did not answer in time. Try again.');
    if (refused !== null) throw refusalError(refused);
    if (isGuest) return inviter;
    const near = this.#app.watch('/leeches').pipe(
      map(({ data }) => data as PalsEvent),
      filter(({ type, peer }) => type === 'near' && peer === inviter),
    );
    await this.#first(
      near,
      'The inviter accepted the invite, but has not added us yet. You become mutuals as soon as it does.',
    );
    await this.port.barrier(inviter);
    return inviter;
  }

  /**
   * Waits for the inviter. The host answers each poke within `pokeTimeoutMs`. We allow the same again for events that
   * are queued before ours.
   */
  #first<T>(source: Observable<T>, message: string): Promise<T> {
    const boundMs = 2 * this.#limits.pokeTimeoutMs;
    const late = (): HearsayError =>
      new HearsayError('HEARSAY_TIMEOUT', { field: 'redeem', message, value: `${boundMs} ms` });
    const ended = (): HearsayError =>
      new HearsayError('HEARSAY_CLOSED', { field: 'pals', message: 'The node is closed.' });
    const deadline$ = new Observable<never>((waiter) => systemClock.after(boundMs, () => waiter.error(late())));
    return firstValueFrom(source.pipe(takeUntil(deadline$), throwIfEmpty(ended)));
  }

  /** For the friend graph, too. */
  command(command: PalsCommand): Promise<void> {
    return commandPals(this.#app, command, this.#limits);
  }
}

export function expectCount(field: string, value: unknown, max: number): void {
  const rule = max === 1 ? 'to be 1 for a device of your own' : `to be a whole number from 1 to ${max}`;
  expect(Number.isSafeInteger(value) && (value as number) >= 1 && (value as number) <= max, field, rule, value);
}

/** What each refusal of an inviter means. */
const REFUSALS: Readonly<Record<string, readonly [ErrorCode, string]>> = {
  'bad-invite': [
    'HEARSAY_BAD_INVITE',
    'The inviter does not know this invite, or has taken it back. Ask for a new one.',
  ],
  'invite-used': ['HEARSAY_INVITE_USED', 'This invite is used up. Ask for a new one.'],
  'invite-expired': ['HEARSAY_INVITE_EXPIRED', "This invite has expired by the inviter's clock. Ask for a new one."],
  unreachable: ['HEARSAY_UNREACHABLE', 'The inviter did not answer. Try again when their node is online.'],
};

/** @param more what else it may mean */
export function refusalError(reason: string, more: typeof REFUSALS = {}): HearsayError {
  // A Map, because an inviter's reason may be `constructor`.
  const known = new Map(Object.entries({ ...REFUSALS, ...more }));
  const [code, message] = known.get(reason) ?? ['HEARSAY_REFUSED', `The inviter refused: ${reason}.`];
  return new HearsayError(code, { field: 'link', message, value: reason });
}
