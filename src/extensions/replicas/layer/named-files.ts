/**
 * Lists the attachments of a call beside its text. A group finds files by walking an entry's data, and cannot see into
 * that text. See docs/protocol/state.md.
 */
export interface NamedFile {
  readonly file: string;
  readonly key: string;
  readonly name: string;
  readonly type: string;
}

/** Bounds a name and a media type. The group checks and sanitises all fields. */
const MAX_LABEL_LENGTH = 160;
/** The most bytes of one encoded {@link NamedFile}. */
export const MAX_NAMED_FILE_BYTES = 1_200;

export function asNamedFile(value: unknown): NamedFile | undefined {
  const { file, key, name, type } = Object(value) as Partial<Record<keyof NamedFile, unknown>>;
  if (typeof file !== 'string' || typeof key !== 'string' || typeof name !== 'string' || typeof type !== 'string')
    return undefined;
  if (!/^[0-9a-f]{64}-\d{1,10}$/.test(file) || !/^[\w-]{43}$/.test(key)) return undefined;
  // A payload cannot hold a lone surrogate.
  const label = (text: string): string => text.slice(-MAX_LABEL_LENGTH).replace(/\p{Cs}/gu, '_');
  return { file, key, name: label(name), type: label(type) };
}

/** The attachments at any depth of an encoded value, or of a list of steps. */
export function filesInCode(code: unknown): NamedFile[] {
  if (!Array.isArray(code)) return [];
  const field = (name: string): unknown => code[code.findIndex((one, at) => at % 2 === 1 && one === name) + 1];
  const named =
    code[0] === 'object' &&
    asNamedFile({ file: field('file'), key: field('key'), name: field('name'), type: field('type') });
  return named ? [named] : code.flatMap(filesInCode);
}

/** A cheap test, which spares most texts a parse. */
export function mayNameFiles(text: string): boolean {
  return text.includes('"key"');
}

/** The field `files` of a call in place, if it has any. */
export function filesOfArguments(args: string): { readonly files?: readonly NamedFile[] } {
  return filesField(mayNameFiles(args) ? filesInCode(JSON.parse(args)) : []);
}

export function filesField(files: readonly NamedFile[]): { readonly files?: readonly NamedFile[] } {
  return files.length > 0 ? { files } : {};
}

/** For a mark's schema, which must keep the field. Whatever else a peer puts there is ignored. */
export function checkedFiles(data: unknown): { readonly files?: readonly NamedFile[] } {
  const { files } = data as { readonly files?: unknown };
  return filesField(Array.isArray(files) ? files.flatMap((one) => asNamedFile(one) ?? []) : []);
}
