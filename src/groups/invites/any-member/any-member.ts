/** The code-splitting entry for links that any member can honour: loaded on demand, when a node first meets one. */
import type { Invite } from '../../../pals/invite-link.ts';
import { Admission } from './admission.ts';
import { LinkHolder } from './link-holder.ts';
import type { LinkPort } from './link-port.ts';
import { OwnLinks } from './own-links.ts';

/** The three sides of such a link, for one node. */
export class AnyMemberLinks {
  readonly own: OwnLinks;
  readonly admission: Admission;
  readonly #port: LinkPort;

  constructor(port: LinkPort) {
    this.#port = port;
    this.own = new OwnLinks(port);
    this.admission = new Admission(port, (handle) => {
      this.own.follow(handle);
      return this.own.tend(handle);
    });
  }

  /** @throws HearsayError `HEARSAY_BAD_INVITE` */
  holderOf(link: string, invite: Invite): LinkHolder {
    return new LinkHolder(link, invite, this.#port);
  }
}
