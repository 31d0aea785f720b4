/** Cuts a change into calls that list its attachments, so that a group hands those files to members and keepers. */
import type { Change } from '../layer/change-log.ts';
import {
  asNamedFile,
  filesField,
  filesInCode,
  MAX_NAMED_FILE_BYTES,
  mayNameFiles,
  type NamedFile,
} from '../layer/named-files.ts';
import type { LogCall } from '../../../base/unsaved.ts';
import { need } from '../layer/values.ts';
import { partsOf } from './change-parts.ts';
import { MAX_PARTS, STATE_MARK, type StatePart } from './changes.ts';
import { valueOf } from './tree-node.ts';
import type { Step, Tree } from './tree.ts';

/** Members prefetch this many files of one entry. */
const MAX_FILES_IN_PART = 32;

/** @param tree has the change already */
export function callsOf({ id, text }: Change, maxBytes: number, tree: Tree): LogCall[] {
  return partsWithFiles(id, text, maxBytes, tree).map((part) => [STATE_MARK, part]);
}

function partsWithFiles(id: string, text: string, maxBytes: number, tree: Tree): StatePart[] {
  const files = mayNameFiles(text) ? filesOf(text, tree) : [];
  if (files.length === 0) return partsOf(id, text, maxBytes);
  const parts = partsOf(id, text, maxBytes / 2);
  const each = Math.max(1, Math.min(MAX_FILES_IN_PART, Math.floor(maxBytes / 2 / MAX_NAMED_FILE_BYTES)));
  const of = Math.max(parts.length, Math.ceil(files.length / each));
  need(of <= MAX_PARTS, `The change has more than ${MAX_PARTS * each} files.`, 'too-large');
  return Array.from({ length: of }, (_, at) => ({
    id,
    at,
    of,
    text: parts[at]?.text ?? '',
    ...filesField(files.slice(at * each, (at + 1) * each)),
  }));
}

function filesOf(text: string, { nodes }: Tree): NamedFile[] {
  const steps = text.split('\n').flatMap((line) => (JSON.parse(line) as [1, number, Step[]])[2]);
  // An attachment that replaces another is written field by field, and always has a new `key`.
  const replaced = steps.flatMap(([, address, field]) => {
    const node = field === 'key' ? nodes.get(address) : undefined;
    return (node && asNamedFile(valueOf(node))) ?? [];
  });
  return [...new Map([...filesInCode(steps), ...replaced].map((one) => [one.file + one.key, one])).values()];
}
