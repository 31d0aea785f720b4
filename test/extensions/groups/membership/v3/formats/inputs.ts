/** The inputs of docs/protocol/formats.json, by format. Bytes are hex, and random values are fixed. */
import { CREATOR, GROUP_SECRET, publicKeyOf, seedOf, sha256 } from '../vectors-scribe.ts';

function fixed(label: string, bytes: number = 32): string {
  return sha256(`hearsay test ${label}`).toString('hex', 0, bytes);
}

function hexOf(text: string): string {
  return Buffer.from(text).toString('hex');
}

const NOW_MS = 1_800_000_000_000;
const group = { creator: CREATOR.toString('hex'), secret: GROUP_SECRET.toString('hex') };
/** The creator's device. */
const author = { ...group, seed: seedOf('Ann').toString('hex') };
const keeper = publicKeyOf('Keeper').toString('hex');
const NO_EPOCHS: readonly string[] = [];
/** In ascending order, which is not that of their hashes. */
const TWO_EPOCHS: readonly string[] = [fixed('epoch 3'), fixed('epoch 2')];
const link = { ...author, addresses: ['wss://ann.example:4001'], token: fixed('token', 16), expiresMs: NOW_MS };

export const INPUTS = {
  names: [{ ...group, network: 'hearsay' }],
  envelope: [
    { use: 'said', epochSecrets: NO_EPOCHS },
    { use: 'said', epochSecrets: TWO_EPOCHS },
    { use: 'now', epochSecrets: TWO_EPOCHS.slice(1) },
    { use: 'sync', epochSecrets: TWO_EPOCHS },
  ].map((each, i) => ({ ...author, ...each, nonce: fixed(`nonce ${i}`, 12), content: hexOf('any content') })),
  messages: [
    { ...author, at: NOW_MS, text: 'Lunch?', editedText: 'Dinner?', salts: [fixed('salt', 16), fixed('edit', 16)] },
  ],
  ephemeral: [{ ...author, kind: 'message', number: NOW_MS, text: 'typing' }],
  map: [{ ...author, keys: ['invited', `keeper/${keeper}`], values: [true, ['wss://keeper.example']] }],
  hello: [{ ...author, nonce: fixed('hello', 12) }],
  shelf: [false, true].map((isAtMember) => ({
    ...author,
    epochSecrets: TWO_EPOCHS,
    keeper,
    isAtMember,
    replica: 'shared/notes',
    difference: hexOf('a difference'),
    summary: { count: 1 },
    nonces: [fixed(`item ${isAtMember}`, 12), fixed(`summary ${isAtMember}`, 12)],
  })),
  logItem: [undefined, fixed('first tip', 16)].map((firstTip) => ({
    ...author,
    keeper,
    content: hexOf('an ordinary item'),
    ...(firstTip !== undefined && { firstTip }),
  })),
  letter: [{ receiverSecret: fixed('letters'), ephemeralSecret: fixed('ephemeral'), epochSecret: fixed('epoch 1') }],
  fileName: [{ size: 5 }, { size: 256 * 1_024 + 1 }],
  keptFile: [0, 1].map((part) => ({
    keeper,
    file: `${fixed('file')}-32773`,
    key: sha256('hearsay test attachment').toString('base64url'),
    part,
    content: hexOf('bytes'),
  })),
  parcel: [0, 1].map((form) => ({ form, key: fixed(`parcel ${form}`), content: hexOf('a range of a chunk') })),
  invite: [{ ...link, name: 'Ann', for: 'group-v3' }],
  anyMemberLink: [{ ...link, places: 2, newcomer: publicKeyOf('Ben').toString('hex'), newcomerName: 'Ben' }],
  deviceGroup: [{ ...group, friend: publicKeyOf('Ben').toString('hex'), groupId: fixed('group id', 16) }],
  backup: [
    {
      ...author,
      name: 'Ann',
      groupName: 'club',
      spare: fixed('spare'),
      words: 'abandon ability able about above absent',
      salt: fixed('backup', 16),
    },
  ],
};

export type Format = keyof typeof INPUTS;
export type Input<F extends Format> = (typeof INPUTS)[F][number];
export type Output = Readonly<Record<string, string | readonly string[]>>;

/** Computes the outputs of each format. */
export type Implementation = { readonly [F in Format]: (input: Input<F>) => Output | Promise<Output> };

/** The content of the file in a vector of `fileName`. */
export function fileOf(size: number): Uint8Array {
  return Uint8Array.from({ length: size }, (_, i) => i % 251);
}

export async function outputOf(by: Implementation, format: Format, input: unknown): Promise<Output> {
  return by[format](input as never);
}
