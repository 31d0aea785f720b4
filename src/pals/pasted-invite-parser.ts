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
/**
 * Matches an invite link, `hearsay:invite?v=<version>&i=<signed invite>`. The signed invite is captured in a lookahead,
 * which consumes no text, since the capture may run on into the prefix of the next link.
 */
const LINK = /* @__PURE__ */ new RegExp(
  `${spaced('hearsay:invite?')}(?:${spaced('v=')}((?:\\d\\s*){1,4})${spaced('&i=')}(?=([\\w\\s-]*)(&?)))?`,
  'gi',
);

export interface FoundLink {
  /**
   * The invite link's format version, or 0 if the link is cut off before its query parameter `i`, which holds the
   * signed invite.
   */
  readonly version: number;
  /**
   * The texts that may be the signed invite (the link's query parameter `i`), shortest first. There are several because
   * it is unclear where a pasted link ends. Only the signature tells which one is right.
   */
  readonly candidates: Iterable<string>;
}

/**
 * Finds the invite links in text that the user pasted. It returns several matches and not only the first, because the
 * text may contain a truncated copy of a link before the complete one.
 */
export function findLinks(pasted: unknown): readonly FoundLink[] {
  if (typeof pasted !== 'string' || pasted.length > MAX_TEXT_LENGTH) return [];
  // Quoted-printable (RFC 2045) decoding is tried in addition to the text as pasted, not in its place, since a link
  // that is not so encoded may also contain `=3D` or break after `=`.
  const readings = new Set([pasted, pasted.replace(/=\r?\n/g, '').replaceAll('=3D', '=')]);
  const matches = [...readings].flatMap((text) => [...unescaped(text).matchAll(LINK)]);
  const whole = matches.filter((match) => match[1] !== undefined);
  return (whole.length > 0 ? whole : matches).slice(0, MAX_LINKS).map(linkOf);
}

function linkOf([, version = '0', text = '', parameter]: RegExpMatchArray): FoundLink {
  const words = text.split(/\s+/);
  // A pasted invite link may be broken across lines, so `words` has the whitespace-separated pieces of text that follow
  // its `&i=`. In a supported link, `i` is the last query parameter, so no `&` follows its value. If the last piece is
  // directly followed by an `&`, it is therefore not part of that value, and is dropped.
  if (parameter === '&') words.pop();
  return { version: Number(version.replace(/\s/g, '')), candidates: joined(words.flatMap(pieces)) };
}

/**
 * Splits a word before each `_` and `-`, where an invite link may end. Both characters occur inside links, and also
 * right after them: in `_italics_`, or a mail signature.
 */
const pieces = (word: string): readonly string[] => word.split(/(?=[_-])/);

/** Removes invisible characters and reply quoting, and undoes the escapes of Markdown, HTML and URLs. */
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
