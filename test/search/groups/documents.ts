/** Yjs documents that devices open, change and close in their groups, and the checker of their content. */
import type * as Y from 'yjs';
import type { Checker } from './checkers.ts';
import type { Open } from './device.ts';
import { machine } from '../machine/machine.ts';
import type { Said } from './model.ts';
import { about, at, differences, mayStall, membersByGroup } from './views.ts';
import type { World } from './world.ts';
import { releaseOf } from './release-of.ts';

export const DOCUMENT_NAMES = ['list', 'plan'] as const;

/** Opens a document, which is a list of tokens, and lets the model see all that appears in it. */
export function documentIn({ model }: World, open: Open, name: string): Y.Doc {
  const known = open.documents.get(name);
  if (known !== undefined) return known;
  const doc = releaseOf(open.device).openDoc(open.handle, name);
  // Yjs draws it from a source that the machine cannot replace.
  doc.clientID = machine.random.below(2 ** 30);
  doc.getArray().observe(() => tokensIn(doc).forEach((token) => model.read(open.device, token, 'a document')));
  open.documents.set(name, doc);
  return doc;
}

export function closeDocument(open: Open, name: string): void {
  open.documents.get(name)?.destroy();
  open.documents.delete(name);
}

export const tokensIn = (doc: Y.Doc): readonly string[] => doc.getArray<string>().toArray();

/** The saved changes of a document that these members made, and that nothing can have overruled. */
export function changesBy({ model }: World, members: readonly Open[], name: string): readonly Said[] {
  const isBy = (said: Said, { device, groupModel }: Open): boolean =>
    said.by === device && said.groupModel === groupModel && !model.wasCut(device, groupModel);
  return [...model.said.values()].filter(
    (said) => said.document === name && model.stands(said) && members.some((one) => isBy(said, one)),
  );
}

export const DOCUMENTS_CONVERGE: Checker = {
  promise:
    'Members who open a document end up with the same content. It has each saved change, also if its author has it closed',
  *settled(world) {
    for (const all of membersByGroup(world))
      for (const name of DOCUMENT_NAMES) {
        const members = all.filter((one) => !mayStall(world, one));
        const viewers = members.filter(({ documents }) => documents.has(name));
        yield* differences(viewers, ({ documents }) => String(tokensIn(documents.get(name)!)));
        for (const open of viewers)
          for (const said of changesBy(world, members, name))
            if (!tokensIn(open.documents.get(name)!).includes(said.token))
              yield `${at(open)} lacks ${about(said)} in ${name}`;
      }
  },
};
