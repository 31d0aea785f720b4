/** The steps of the histories with `pass`, and of those with direct replies. */
import { authorOf } from './offer-checker.ts';
import { postsAt } from './posts.ts';
import { call, onVisitor } from './steps.ts';
import { talkOf } from './talk.ts';

export const TALK_STEPS = {
  whisper: call<{ n: number; bytes?: number; hops?: number }>(async (device, { n, bytes = 0, hops }, { talk }) => {
    const rumor = { by: device, hops, isSaved: false };
    talk.rumors.set(`rumor ${n}`, rumor);
    await talkOf(device).publish('rumor', { text: `rumor ${n}`, ballast: '.'.repeat(bytes) }, hops);
    rumor.isSaved = true;
  }),
  /** Answers the post with this id, or the reply with this text. */
  reply: call<{ to: string; n: number; bytes?: number }>((device, { to, n, bytes = 0 }, { talk }) => {
    const app = talkOf(device);
    const shown =
      postsAt(device).find(({ data }) => data.id === to) ?? app.replies().find(({ data }) => data.text === to);
    if (shown === undefined) return false;
    const word = { by: device, to: talk.words.get(to)?.by.person ?? authorOf(to), isSaved: false };
    if (word.to === device.person) return false;
    talk.words.set(`word ${n}`, word);
    return app
      .reply(shown.address, 'word', { text: `word ${n}`, ballast: '.'.repeat(bytes) })
      .then(() => (word.isSaved = true));
  }),
  /** Blocks the device that has signed the reply with this text. */
  blockSigner: call<{ of: string }>((device, { of }, { talk }) => {
    const signer = talk.words.get(of)?.by;
    if (signer === undefined || signer.person === device.person) return false;
    return device.node!.pals.block(signer.id).then(() => talk.blocks.push({ by: device, signer }));
  }),
  /** The device never comes again. */
  quit: onVisitor<object>((device, _, town) => {
    device.kill();
    town.visitors = town.visitors.filter((other) => other !== device);
  }),
};
