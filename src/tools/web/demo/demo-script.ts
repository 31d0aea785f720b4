/** The demo's script: the pretend friends, their friend graph, and their messages. */

export type DemoName =
  'you' | 'bob' | 'cat' | 'dan' | 'eve' | 'fay' | 'gus' | 'hal' | 'ida' | 'jon' | 'kim' | 'lou' | 'moe' | 'ned';

export const YOU = 'you';

export const FRIENDSHIPS: readonly (readonly [DemoName, DemoName])[] = [
  ['you', 'bob'],
  ['you', 'cat'],
  ['you', 'dan'],
  ['you', 'hal'],
  ['you', 'gus'],
  ['bob', 'cat'],
  ['bob', 'eve'],
  ['bob', 'fay'],
  ['cat', 'fay'],
  ['cat', 'ida'],
  ['dan', 'jon'],
  ['eve', 'kim'],
  ['fay', 'kim'],
  ['ida', 'lou'],
  ['jon', 'lou'],
  ['jon', 'ned'],
  ['kim', 'moe'],
];

export const SCRIPT: readonly (readonly [DemoName, string])[] = [
  ['lou', 'Does anybody have a ladder until Sunday?'],
  ['bob', 'I have a ladder. Come by after six'],
  ['ida', 'Whoever left a green umbrella at ours: it misses you'],
  ['dan', 'Rain from four o’clock. Take the washing in!'],
  ['kim', 'Found a key by the bridge, blue ribbon on it'],
  ['fay', 'That’s my key! Thank you, thank you'],
  ['ned', 'Choir needs two more altos, Thursdays at seven'],
  ['cat', 'The 12 bus is late again. Walk if you can'],
  ['bob', 'The bakery on Mill Lane opens again on Saturday'],
  ['eve', 'Soup at mine tonight. Bring a bowl'],
];

/** The peers that may answer the user, the farthest first. */
export const RESPONDERS: readonly DemoName[] = ['lou', 'ned', 'kim', 'ida', 'jon', 'fay', 'eve', 'cat', 'bob', 'dan'];

const TO_QUESTIONS = [
  'No idea, but I’ll ask around',
  'I think so. Ask fay, she knows everything',
  'Not me! Anybody else?',
  'Yes. Well, nearly',
];
const TO_GREETINGS = [
  'Hello from the far end of the street!',
  'Hi! Do I know you?',
  'Hello, hello. News travels fast here',
];
const TO_THE_REST = ['Ha! I’ll pass that on', 'Count me in', 'Can I bring my sister?', 'That made my day'];

/** @param sender the peer that forwarded `text` to the responder @param before the number of answers so far */
export function answerTo(text: string, sender: string, before: number): string {
  if (before === 0)
    return sender === YOU
      ? 'I heard that! It came straight from you'
      : `We’ve never met, but ${sender} just told me that. Hello!`;
  const answers = /\?\s*$/.test(text)
    ? TO_QUESTIONS
    : /^\s*(hi|hey|hello|good (morning|evening))\b/i.test(text)
      ? TO_GREETINGS
      : TO_THE_REST;
  return answers[before % answers.length]!;
}
