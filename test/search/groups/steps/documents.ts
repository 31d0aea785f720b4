/** Steps of Yjs documents, and of groups that a node stores while its app has not opened them. */
import type { Open } from '../device.ts';
import { changesBy, closeDocument, DOCUMENT_NAMES, documentIn, tokensIn } from '../documents.ts';
import { about, at, membersByGroup, messagesIn, showsAll } from '../views.ts';
import { SECOND, type World } from '../world.ts';
import { mendAll } from './settling.ts';
import { inGroup, onDevice, type Picker } from './step.ts';
import { releaseOf } from '../release-of.ts';

/** These steps have their own random source, so their numbers lie apart from those of the other steps. */
const FIRST_NUMBER = 70_000;

const named = (picker: Picker) => ({ name: picker.pick(DOCUMENT_NAMES) as string });

/** Whether no device has ever been out of this group, or lost data. Otherwise members may need several visits. */
function isUntroubled({ model, devices }: World, { groupModel }: Open): boolean {
  return devices.every((device) => !model.wasCut(device, groupModel) && !device.wasFull && !device.isRestored);
}

/** All other nodes restart, and their apps open nothing. This member has to get what they store. */
async function readAlone(world: World, open: Open, name: string): Promise<false | void> {
  const { model } = world;
  const { device, groupModel } = open;
  if (!open.isMember || !isUntroubled(world, open)) return false;
  const others = [...membersByGroup(world)]
    .find((members) => members.includes(open))!
    .filter((other) => open.listed.includes(other.device) && other.listed.includes(device));
  const changes = changesBy(world, others, name);
  const messages = others.flatMap((other) =>
    messagesIn(other, model).filter((said) => said.by === other.device && said.groupModel === groupModel),
  );
  mendAll(world, false);
  for (const other of world.users.filter((one) => one !== device)) {
    await world.stop(other);
    other.opensNothing = true;
    await world.wake(other);
  }
  const missing = (): string | undefined => {
    // The group may have closed, or have given way to another one.
    if (device.open.get(open.name) !== open || open.groupModel !== groupModel) return undefined;
    const [shown, tokens] = [messagesIn(open, model), tokensIn(documentIn(world, open, name))];
    const isDue = showsAll(open) && others.every(showsAll);
    const said =
      changes.find(({ token }) => !tokens.includes(token)) ??
      messages.find((one) => isDue && !one.takenBack && model.stands(one) && !shown.includes(one));
    return said && `${at(open)} lacks ${about(said)}`;
  };
  for (let i = 0; i < 20 && missing() !== undefined; i += 1) await world.pass(6 * SECOND);
  if (missing() !== undefined) model.broke('stored-replicates', missing()!);
}

export const DOCUMENTS = {
  writeDocument: inGroup(
    8,
    (picker) =>
      picker.inGroup(() => ({ ...named(picker), n: FIRST_NUMBER + picker.number(), closes: picker.oneIn(2) })),
    async (world, open, { name, n, closes }) => {
      // On 0.12, a reader's `Y.Doc` withholds all that follows such a change.
      if (open.group.people.some(({ me, role }) => me && role === 'reader')) return false;
      const doc = documentIn(world, open, name);
      const said = Object.assign(world.model.say(open, 'item', n), { document: name });
      doc.getArray().push([said.token]);
      // The members who are online get a change that cannot be saved.
      if ((await world.try(open.device, () => releaseOf(open.device).whenSaved(doc))).is === 'done')
        said.outcome = 'done';
      if (closes) closeDocument(open, name);
      return undefined;
    },
  ),

  openDocument: inGroup(
    4,
    (picker) => picker.inGroup(() => named(picker)),
    async (world, open, { name }) => void documentIn(world, open, name),
  ),

  closeDocument: inGroup(
    2,
    (picker) => picker.inGroup(() => named(picker)),
    async (_world, open, { name }) => open.documents.has(name) && closeDocument(open, name),
  ),

  /** The app opens no group after this restart, until the step `open` or `settle`. */
  restartUnopened: onDevice(
    1,
    (picker) => picker.onDevice(() => ({})),
    async (world, device) => {
      await world.stop(device);
      device.opensNothing = true;
      await world.wake(device);
    },
  ),

  readAlone: inGroup(
    1,
    (picker) => picker.inGroup(() => named(picker)),
    (world, open, { name }) => readAlone(world, open, name),
  ),
};
