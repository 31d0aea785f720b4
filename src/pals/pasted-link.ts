/**
 * Finds an invite in text as mails and messengers hand it over: among other words, wrapped, quoted or escaped.
 * A line break inside a link looks like the space behind it, so only the signature can tell where the link ends.
 */

/** Longest link, in characters. Fits eight of the longest addresses. */
const MAX_LINK_LENGTH = 6_000;
/** Longest text that is searched (our choice: a long mail). */
const MAX_TEXT_LENGTH = 100_000;
/** Copies of links in one text that are tried (our choice). */
const MAX_LINKS = 16;

/** A line may break anywhere, also inside the beginning of a link. */
const spaced = (text: string): string => [...text].map((character) => `[${character}]\\s*`).join('');
/** The value is only looked ahead at, since it may run into the beginning of the next link. */
const LINK = /* @__PURE__ */ new RegExp(
  `${spaced('hearsay:invite?')}(?:${spaced('v=')}((?:\\d\\s*){1,4})${spaced('&i=')}(?=([\\w\\s-]*)(&?)))?`,
  'gi',
);

export interface FoundLink {
  /** 0 if the link breaks off before its version. */
  readonly version: number;
  /** The texts that may be the value of `i`, shortest first. */
  readonly candidates: Iterable<string>;
}

/** @returns all that begins like an invite, since a shortened copy may come before the whole link */
export function findLinks(pasted: unknown): readonly FoundLink[] {
  if (typeof pasted !== 'string' || pasted.length > MAX_TEXT_LENGTH) return [];
  // Quoted-printable (RFC 2045) is a second reading: a plain link may have `=3D`, or a line break behind its `=`.
  const readings = new Set([pasted, pasted.replace(/=\r?\n/g, '').replaceAll('=3D', '=')]);
  const matches = [...readings].flatMap((text) => [...unescaped(text).matchAll(LINK)]);
  const whole = matches.filter((match) => match[1] !== undefined);
  return (whole.length > 0 ? whole : matches).slice(0, MAX_LINKS).map(linkOf);
}

function linkOf([, version = '0', text = '', parameter]: RegExpMatchArray): FoundLink {
  const words = text.split(/\s+/);
  // A link with one more parameter is not a link that we can read.
  if (parameter === '&') words.pop();
  return { version: Number(version.replace(/\s/g, '')), candidates: joined(words.flatMap(pieces)) };
}

/** `_` and `-` occur in links, and also right behind one: in `_italics_`, or before a signature. */
const pieces = (word: string): readonly string[] => word.split(/(?=[_-])/);

/** Takes out invisible characters and the marks of a reply, and undoes the escapes of Markdown, HTML and URLs. */
function unescaped(text: string): string {
  return text
    .replace(/[\p{Cf}\\]/gu, '')
    .replace(/^[> \t]+/gm, '')
    .replace(/%(?:3a|3f|3d|26|20)/gi, (escape) => decodeURIComponent(escape))
    .replace(/&amp;/gi, '&');
}

function* joined(words: readonly string[]): Generator<string> {
  let text = '';
  for (const word of words) {
    text += word;
    if (text.length > MAX_LINK_LENGTH) return;
    yield text;
  }
}
