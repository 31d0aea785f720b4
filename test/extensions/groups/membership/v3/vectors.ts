/** Generates docs/protocol/vectors.json, which docs/protocol/vectors.md describes. */
import { outcomeOf } from './outcome.ts';
import {
  CREATOR,
  GROUP_SECRET,
  NONE,
  publicKeyOf,
  Scribe,
  seedOf,
  sha256,
  SIGNING_CONTEXT,
  type Signed,
} from './vectors-scribe.ts';

interface Scenario {
  readonly name: string;
  /** Signs the statements. @returns the reign to follow, unless that is the creator's */
  readonly write: (scribe: Scribe) => Buffer | void;
  /** The role of each member, worked out from the specification. */
  readonly members: Readonly<Record<string, string>>;
}

/** Ann hands over to Ben, and behind his back to Cat. Each new owner expels the other. */
function rivalHandovers(s: Scribe): [Buffer, Buffer] {
  const [ben, cat] = [s.invite(s.ann, 'Ben'), s.invite(s.ann, 'Cat')];
  const keeps = s.saidAt(s.ann);
  s.say(ben, 'expel', { grant: cat.id, keeps: [], last: [] });
  s.say(cat, 'expel', { grant: ben.id, keeps: [], last: [] });
  return [s.succession(s.ann, ben, { keeps }), s.succession(s.ann, cat, { keeps })];
}

export const SCENARIOS: readonly Scenario[] = [
  {
    name: 'Members invite, and remove only those below them',
    write(s) {
      const [ben, cat] = [s.invite(s.ann, 'Ben'), s.invite(s.ann, 'Cat')];
      s.remove(ben, s.invite(ben, 'Dan'), [], 3);
      s.remove(ben, cat);
      s.remove(ben, s.ann);
    },
    members: { Ann: 'owner', Ben: 'member', Cat: 'member' },
  },
  {
    name: 'A removal cuts the invites that it does not keep',
    write(s) {
      const ben = s.invite(s.ann, 'Ben');
      s.invite(ben, 'Cat');
      s.remove(s.ann, ben, s.saidAt(ben), 5);
      s.invite(s.invite(ben, 'Dan'), 'Eve');
    },
    members: { Ann: 'owner', Cat: 'member' },
  },
  {
    name: 'An expel ends devices that its author does not know',
    write(s) {
      const ben = s.invite(s.ann, 'Ben');
      const laptop = s.link(ben, 'Ben laptop');
      s.say(s.ann, 'expel', { grant: ben.id, keeps: s.saidAt(ben, laptop), last: [[laptop.device, 2]] });
      s.link(laptop, 'Ben phone');
    },
    members: { Ann: 'owner' },
  },
  {
    name: 'Of two devices that remove each other, the one that was admitted first stays',
    write(s) {
      const ben = s.invite(s.ann, 'Ben');
      const [laptop, phone] = [s.link(ben, 'Ben laptop'), s.link(ben, 'Ben phone')];
      const keeps = s.saidAt(laptop);
      s.remove(laptop, phone, s.saidAt(phone), 4);
      s.remove(phone, laptop, keeps, 1);
    },
    members: { Ann: 'owner', Ben: 'member', 'Ben laptop': 'member' },
  },
  {
    name: 'A removed device that links another one does not decide a dispute between two others',
    write(s) {
      const ben = s.invite(s.ann, 'Ben');
      const [laptop, phone] = [s.link(ben, 'Ben laptop'), s.link(ben, 'Ben phone')];
      const keeps = s.saidAt(laptop);
      s.remove(laptop, ben);
      s.remove(laptop, phone);
      s.remove(phone, laptop, keeps);
      s.link(ben, 'Dan');
    },
    members: { Ann: 'owner', 'Ben laptop': 'member' },
  },
  {
    name: 'A claimed device has no authority until it agrees',
    write(s) {
      const ben = s.invite(s.ann, 'Ben');
      const laptop = s.invite(s.ann, 'Ann laptop', { isOwn: true });
      s.remove(laptop, ben);
      s.invite(laptop, 'Cat');
    },
    members: { Ann: 'owner', Ben: 'member', 'Ann laptop': 'member' },
  },
  {
    name: 'A key that is used once admits somebody, and one that is used twice admits nobody',
    write(s) {
      const [once, twice] = [s.invite(s.ann, 'Key 1', { isKey: true }), s.invite(s.ann, 'Key 2', { isKey: true })];
      s.remove(once, once, [s.invite(once, 'Ben').id]);
      s.remove(twice, twice, [s.invite(twice, 'Cat').id]);
      s.remove(twice, twice, [s.invite(twice, 'Dan').id]);
    },
    members: { Ann: 'owner', Ben: 'member' },
  },
  {
    name: 'An expel ends the keys that the person has made',
    write(s) {
      const ben = s.invite(s.ann, 'Ben');
      const key = s.invite(ben, 'Key 1', { isKey: true });
      s.invite(key, 'Cat');
      s.say(s.ann, 'expel', { grant: ben.id, keeps: s.saidAt(ben, key), last: [] });
      s.invite(key, 'Ben laptop');
    },
    members: { Ann: 'owner', Cat: 'member' },
  },
  {
    name: 'After the owner has left, an admin removes a member, but no other admin',
    write(s) {
      const [ben, cat, dan] = [s.invite(s.ann, 'Ben'), s.invite(s.ann, 'Cat'), s.invite(s.ann, 'Dan')];
      s.charter(s.ann, { admins: [ben.id, cat.id] });
      s.remove(s.ann, s.ann, s.saidAt(s.ann), 6);
      s.say(ben, 'expel', { grant: dan.id, keeps: [], last: [[dan.device, 2]] });
      s.say(ben, 'expel', { grant: cat.id, keeps: [], last: [] });
    },
    members: { Ben: 'admin', Cat: 'admin' },
  },
  {
    name: 'A charter that lets only admins invite pins the invites before it',
    write(s) {
      const ben = s.invite(s.ann, 'Ben');
      s.charter(s.ann, { inviters: 'admins', keeps: [s.invite(ben, 'Cat').id] });
      s.invite(ben, 'Dan');
    },
    members: { Ann: 'owner', Ben: 'member', Cat: 'member' },
  },
  {
    name: 'Of two concurrent charters, the stricter terms apply',
    write(s) {
      const [ben, cat, laptop] = [s.invite(s.ann, 'Ben'), s.invite(s.ann, 'Cat'), s.link(s.ann, 'Ann laptop')];
      s.charter(s.ann, { admins: [ben.id, cat.id] });
      s.charter(laptop, { admins: [ben.id], inviters: 'admins', count: s.ann.clock.count });
      s.invite(cat, 'Dan');
    },
    members: { Ann: 'owner', 'Ann laptop': 'owner', Ben: 'admin', Cat: 'member' },
  },
  {
    name: 'A promotion to admin does not revive a void removal',
    write(s) {
      const [ben, cat] = [s.invite(s.ann, 'Ben'), s.invite(s.ann, 'Cat')];
      s.charter(s.ann, { admins: [ben.id], voids: [s.remove(ben, cat)] });
    },
    members: { Ann: 'owner', Ben: 'admin', Cat: 'member' },
  },
  {
    name: 'A reader neither writes nor invites, and a release revives no message',
    write(s) {
      const [ben, cat] = [s.invite(s.ann, 'Ben'), s.invite(s.ann, 'Cat')];
      s.say(s.ann, 'restrict', { grant: ben.id, keeps: [], last: [[ben.device, 3]] });
      s.invite(ben, 'Dan');
      const restrict = s.say(s.ann, 'restrict', { grant: cat.id, keeps: [], last: [[cat.device, 2]] });
      s.say(s.ann, 'release', { ends: [restrict], last: [[cat.device, 5]] });
    },
    members: { Ann: 'owner', Ben: 'reader', Cat: 'member' },
  },
  {
    name: 'After a handover, the new owner expels the creator, whose later removal has no effect',
    write(s) {
      const [ben, cat] = [s.invite(s.ann, 'Ben'), s.invite(s.ann, 'Cat')];
      const reign = s.succession(s.ann, ben, { keeps: s.saidAt(s.ann) });
      s.say(ben, 'expel', { grant: NONE, keeps: s.saidAt(s.ann), last: [[CREATOR, 4]] });
      s.remove(s.ann, cat);
      return reign;
    },
    members: { Ben: 'owner', Cat: 'member' },
  },
  {
    name: 'Two handovers, at a device that follows the first',
    write: (s) => rivalHandovers(s)[0],
    members: { Ann: 'member', Ben: 'owner' },
  },
  {
    name: 'Two handovers, at a device that follows the second',
    write: (s) => rivalHandovers(s)[1],
    members: { Ann: 'member', Cat: 'owner' },
  },
  {
    name: "A member's succession is only a proposal",
    write(s) {
      const ben = s.invite(s.ann, 'Ben');
      s.succession(ben, ben, { keeps: [ben.id] });
    },
    members: { Ann: 'owner', Ben: 'member' },
  },
  {
    name: 'Concurrent secrets are both part of the key, and a secret that is cut is none',
    write(s) {
      const [ben, cat] = [s.invite(s.ann, 'Ben'), s.invite(s.ann, 'Cat')];
      const first = s.say(s.ann, 'secret', { hash: sha256('first'), replaces: [] });
      s.remove(s.ann, cat);
      const second = s.say(s.ann, 'secret', { hash: sha256('second'), replaces: [first], out: cat.id.subarray(0, 8) });
      s.say(ben, 'secret', { hash: sha256('third'), replaces: [first] });
      s.say(cat, 'secret', { hash: sha256('fourth'), replaces: [second] });
    },
    members: { Ann: 'owner', Ben: 'member' },
  },
  {
    name: 'A forget discards the grant of somebody who was removed',
    write(s) {
      const [ben, cat] = [s.invite(s.ann, 'Ben'), s.invite(s.ann, 'Cat')];
      s.remove(s.ann, cat, [], 2);
      s.say(s.ann, 'forget', { keeps: [ben.id] });
    },
    members: { Ann: 'owner', Ben: 'member' },
  },
  {
    name: 'A new grant with `after` revives none of the messages that a reader wrote',
    write(s) {
      const ben = s.invite(s.ann, 'Ben');
      s.say(s.ann, 'restrict', { grant: ben.id, keeps: [], last: [[ben.device, 2]] });
      s.remove(s.ann, ben, [], 5);
      s.invite(s.ann, 'Ben', { after: 5 });
    },
    members: { Ann: 'owner', Ben: 'member' },
  },
];

/** One statement of each type with all its fields, and one of an unknown type. All of them count. */
function specimens(): Scribe {
  const s = new Scribe();
  const [ben, cat] = [s.invite(s.ann, 'Ben', { knew: 0 }), s.invite(s.ann, 'Cat')];
  const key = s.invite(s.ann, 'Key 1', { isKey: true, expiresMs: 1_800_000_000_000, link: sha256('link') });
  s.link(ben, 'Ben laptop');
  s.say(ben, 'profile', { name: 'Bén', key: sha256('letters'), reign: NONE });
  s.say(s.ann, 'remove', { grant: key.id, keeps: [], last: 0, knew: 0, isRevocation: false });
  const restrict = s.say(s.ann, 'restrict', { grant: cat.id, keeps: [], last: [[cat.device, 2]] });
  s.say(s.ann, 'release', { ends: [restrict], last: [[cat.device, 4]] });
  s.say(s.ann, 'expel', { grant: cat.id, keeps: [], last: [[cat.device, 6]], knew: 0 });
  s.charter(s.ann, { admins: [ben.id], inviters: 'admins', keeps: [ben.id] });
  s.say(s.ann, 'forget', { keeps: s.saidAt(s.ann) });
  const forgot = [[NONE, s.ann.clock.count]];
  s.say(s.ann, 'secret', { hash: sha256('first'), replaces: [], out: cat.id.subarray(0, 8), forgot });
  s.succession(s.ann, ben, { admins: [NONE], keeps: [ben.id] });
  s.say(ben, 'poll', { question: 'Lunch?' });
  s.invite(s.ann, 'Cat', { after: 6 });
  return s;
}

function inHex(value: unknown): unknown {
  if (value instanceof Buffer) return value.toString('hex');
  return Array.isArray(value) ? value.map(inHex) : value;
}

function entryOf({ id, place, fields, bytes }: Signed): object {
  const payload = Object.fromEntries(Object.entries(fields).map(([field, value]) => [field, inHex(value)]));
  return { author: place.name, payload, bytes: inHex(bytes), id: inHex(id) };
}

function caseOf(name: string, scribe: Scribe, followed: Buffer = NONE): object {
  const reign = followed.toString('hex');
  const signed = scribe.signed.map(({ bytes }) => new Uint8Array(bytes));
  const result = outcomeOf(CREATOR.toString('hex'), signed, reign);
  const members = scribe.grants.flatMap(({ id, name: device, isKey }) => {
    const grant = result.grants[id.toString('hex')];
    return grant?.isOpen && !isKey ? [[device, grant.role]] : [];
  });
  return { name, statements: scribe.signed.map(entryOf), reign, members: Object.fromEntries(members), result };
}

/** The text of the file. The results are the product's. */
export function vectors(): string {
  const all = specimens();
  const names = new Set(all.grants.map(({ name }) => name));
  const scenarios = SCENARIOS.map(({ name, write }) => {
    const scribe = new Scribe();
    const reign = write(scribe) ?? NONE;
    for (const grant of scribe.grants) names.add(grant.name);
    return caseOf(name, scribe, reign);
  });
  const devices = [...names].sort().map((name) => [name, { seed: inHex(seedOf(name)), key: inHex(publicKeyOf(name)) }]);
  const file = {
    group: { creator: inHex(CREATOR), secret: inHex(GROUP_SECRET), signingContext: inHex(SIGNING_CONTEXT) },
    devices: Object.fromEntries(devices),
    statements: all.signed.map(entryOf),
    scenarios,
  };
  // An array of numbers gets one line.
  return `${JSON.stringify(file, null, 1).replace(/\[[\d\s,]+\]/g, (numbers) => numbers.replace(/\s/g, ''))}\n`;
}
