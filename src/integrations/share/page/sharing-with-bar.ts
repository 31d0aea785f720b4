/** All of `share` that need not run before the page's own scripts. The classic script loads it as its second file. */
import { showBar } from '../bar/bar-element.ts';
import { FreshStart } from './fresh-start.ts';
import { LinkFollower } from './link-follower.ts';
import { MemberChanges } from './member-changes.ts';
import type { PageStart } from './page-start.ts';
import { GoneWatch } from './gone-watch.ts';
import { Sharing } from './sharing.ts';
import { SignOut } from './sign-out.ts';
import { textsOf } from '../texts.ts';

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function sharingOf(start: PageStart): void {
  const say = textsOf(start.options.texts);
  const sharing = new Sharing(start);
  const signOut = new SignOut(sharing);
  const links = new LinkFollower(sharing, signOut);
  const gone = new GoneWatch(sharing);
  const members = new MemberChanges(sharing);
  const afresh = new FreshStart(sharing);
  if (!signOut.resume()) {
    start.handle.loaded({
      ...sharing.actions,
      startAfresh: () => afresh.start(),
      signOut: (options) => signOut.call(options),
    });
    afresh.resume();
    links.begin();
  }
  // The page draws first.
  setTimeout(() => start.signal.aborted || showBar({ sharing, links, gone, afresh, members, signOut, say }));
}
