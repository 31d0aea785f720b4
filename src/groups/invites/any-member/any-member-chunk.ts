/** The code-splitting entry for links that any member can honour: loaded on demand, when a node first meets one. */
import type { Invite } from '../../../pals/invite-link.ts';
import { Admission } from './admission.ts';
import { LinkRedeemer } from './link-redeemer.ts';
import type { AnyMemberLinkPort } from './link-port.ts';
import { OwnLinks } from './own-links.ts';

/** The three sides of such a link, for one node. */
export class AnyMemberLinks {
  readonly own: OwnLinks;
  readonly admission: Admission;
  readonly #port: AnyMemberLinkPort;

  constructor(port: AnyMemberLinkPort) {
    this.#port = port;
    this.own = new OwnLinks(port);
    this.admission = new Admission(port, (handle) => {
      this.own.follow(handle);
      return this.own.maintain(handle);
    });
  }

  /** @throws HearsayError `HEARSAY_BAD_INVITE` */
  redeemerOf(link: string, invite: Invite): LinkRedeemer {
    return new LinkRedeemer(link, invite, this.#port);
  }
}
