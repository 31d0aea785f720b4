/**
 * Finds an invite link in pasted text, where mail and chat programs may have wrapped, quoted or escaped it. A line
 * break inside a link looks like the whitespace after it, so only the signature can tell where the link ends.
 */

/** The longest invite link, in characters. Fits eight of the longest addresses. */
const MAX_LINK_LENGTH = 6_000;
/** The longest text that is searched for an invite link (our choice). A long email, pasted whole, still fits. */
const MAX_TEXT_LENGTH = 100_000;
/** The most invite links in one text whose signatures are checked (our choice). */
const MAX_LINKS = 16;

/** Builds a pattern that allows whitespace after each character, since a line may break even inside a link's prefix. */
const spaced = (text: string): string => [...text].map((character) => `[${character}]\\s*`).join('');
/** Matches a link. The value of `i` is captured in a lookahead, since it may run into the prefix of the next link. */
const LINK = /* @__PURE__ */ new RegExp(
  `${spaced('hearsay:invite?')}(?:${spaced('v=')}((?:\\d\\s*){1,4})${spaced('&i=')}(?=([\\w\\s-]*)))?`,
  'gi',
);

export interface FoundLink {
  /** The link's version, or 0 if the link is cut off before it. */
  readonly version: number;
  /** The texts that may be the value of `i`, shortest first. */
  readonly candidates: Iterable<string>;
}

/** Finds everything that begins like an invite, since a truncated copy may precede the whole link. */
export function findLinks(pasted: unknown): readonly FoundLink[] {
  if (typeof pasted !== 'string' || pasted.length > MAX_TEXT_LENGTH) return [];
  // Quoted-printable (RFC 2045) is only a second reading, since a plain link may contain `=3D` or break after `=`.
  const readings = new Set([pasted, pasted.replace(/=\r?\n/g, '').replaceAll('=3D', '=')]);
  const matches = [...readings].flatMap((text) => [...unescaped(text).matchAll(LINK)]);
  const whole = matches.filter((match) => match[1] !== undefined);
  return (whole.length > 0 ? whole : matches).slice(0, MAX_LINKS).map(linkOf);
}

function linkOf([, version = '0', text = '']: RegExpMatchArray): FoundLink {
  const words = text.split(/\s+/);
  return { version: Number(version.replace(/\s/g, '')), candidates: joined(words.flatMap(pieces)) };
}

/** Splits before `_` and `-`, which occur both in links and right after them: in `_italics_`, or a mail signature. */
const pieces = (word: string): readonly string[] => word.split(/(?=[_-])/);

/** Removes invisible characters and reply quoting, and undoes the escapes of Markdown, HTML and URLs. */
function unescaped(text: string): string {
  return (
    text
      .replace(/[\p{Cf}\\]/gu, '')
      .replace(/^[> \t]+/gm, '')
      // A redirect escapes a link's escapes once more, and so does each redirect around it.
      .replace(/%(?:25)*(3a|3f|3d|26|20)/gi, (_escape, hex: string) => String.fromCharCode(parseInt(hex, 16)))
      .replace(/&amp;/gi, '&')
  );
}

function* joined(words: readonly string[]): Generator<string> {
  let text = '';
  for (const word of words) {
    text += word;
    if (text.length > MAX_LINK_LENGTH) return;
    yield text;
  }
}
