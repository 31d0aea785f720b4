/** The steps of the histories with posts. */
import { feedOf, postsAt, type Intent, type PostMark } from './posts.ts';
import { call, onVisitor, unlessInDoubt } from './steps.ts';
import { LABEL } from './trust-log.ts';
import type { Visitor } from './visitor.ts';

const shownAt = (device: Visitor, id: string) => postsAt(device).find(({ data }) => data.id === id);
/** Two of three messages of an updated app do not fit the first schema. */
const kindOf = ({ isUpdated }: Visitor, n: number) => (isUpdated && n % 3 > 0 ? 'poll' : 'plain');

export const POST_STEPS = {
  /** With `keeps`, an edit leaves the choice of readers as the device shows it. */
  post: call<{ id: number; n: number; keeps?: boolean } & Intent>((device, { n, keeps, ...args }, town) => {
    const id = `${device.person} post ${args.id}`;
    const text = `<post ${n}>`;
    const { to: chosen, hops } = (keeps === true ? shownAt(device, id)?.data : undefined) ?? args;
    const to = chosen?.map((who) => town.find(who)?.id ?? who);
    const friends: readonly string[] = device.node!.pals.targets();
    if (to?.some((who) => who !== LABEL && !friends.includes(who)) === true) return false;
    town.posts.begin(device, id, text, { to: to?.map((who) => town.find(who)?.person ?? who), hops });
    const edit = feedOf(device).publish('post', {
      id,
      text,
      kind: kindOf(device, n),
      ...(to && { to }),
      ...(hops && { hops }),
    });
    return unlessInDoubt(edit, () => town.posts.cancelLast());
  }),
  /** Under a label, a note would keep that label, which the offers of the other histories cover. */
  note: call<{ n: number; hops?: number }>((device, { n, hops }, town) => {
    if (typeof device.config.tell === 'object' || (hops ?? 0) > device.config.hops) return false;
    const id = `${device.person} note 0`;
    const text = `<post ${n}>`;
    town.posts.begin(device, id, text, hops === undefined ? undefined : { hops });
    const edit = feedOf(device).publish('note', { id, text, kind: kindOf(device, n) }, hops);
    return unlessInDoubt(edit, () => town.posts.cancelLast());
  }),
  unpost: call<{ mark: PostMark; id: number }>((device, { mark, ...args }, town) => {
    const id = `${device.person} ${mark} ${args.id}`;
    if (shownAt(device, id) === undefined) return false;
    town.posts.begin(device, id, undefined, {});
    return feedOf(device).withdraw(mark, id);
  }),
  comment: call<{ id: string; n: number }>((device, { id, n }, town) => {
    const post = shownAt(device, id);
    if (post === undefined || id.startsWith(device.person)) return false;
    const text = `comment ${n}`;
    town.posts.comments.push({ id, text });
    return feedOf(device).reply(post.address, 'comment', { text, kind: kindOf(device, n) });
  }),
  setHops: call<{ hops: number }>(({ app }, { hops }) => app.configure({ hops })),
  /** The device runs the app's second version from its next start on. */
  update: onVisitor<object>(
    (device) => device.node === undefined && !device.isUpdated && void (device.isUpdated = true),
  ),
};
