/**
 * The code-splitting entry for any-member links, which work while the inviter is offline: loaded when a node first
 * meets one.
 */
import type { Invite } from '../../../../pals/invite-link.ts';
import { Admission } from './admission.ts';
import { LinkRedeemer } from './link-redeemer.ts';
import type { AnyMemberLinkPort } from './invite-link-interfaces.ts';
import { LinkIssuer } from './link-issuer.ts';

/** One node's three roles in any-member links: as the inviter, as an admitting member, and as a newcomer. */
export class AnyMemberLinks {
  readonly issuer: LinkIssuer;
  readonly admission: Admission;
  readonly #port: AnyMemberLinkPort;

  constructor(port: AnyMemberLinkPort) {
    this.#port = port;
    this.issuer = new LinkIssuer(port);
    this.admission = new Admission(port, (handle) => {
      this.issuer.follow(handle);
      return this.issuer.maintain(handle);
    });
  }

  /**
   * Makes the newcomer's client for one any-member invite link.
   * @throws HearsayError `HEARSAY_BAD_INVITE`
   */
  redeemerOf(link: string, invite: Invite): LinkRedeemer {
    return new LinkRedeemer(link, invite, this.#port);
  }
}
