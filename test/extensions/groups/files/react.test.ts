/** The hook that shows a file, with real folders. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { act, createElement } from 'react';
import { createNode, MemoryNetwork, type Attachment, type Group, type HearsayNode } from '../../../../src/index.ts';
import { useFile, type ShownFile } from '../../../../src/integrations/react.ts';
import { render } from '../../../support/react-page.ts';
import { turn, until } from '../../../support/until.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-shown-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

let shown: ShownFile;

function File({ trip, photo }: { readonly trip: Group<unknown>; readonly photo?: Attachment }): null {
  shown = useFile(trip, photo);
  return null;
}

test('a component shows how far a file is, then the file, and then another one', async () => {
  const network = new MemoryNetwork();
  const open = (name: string): ReturnType<typeof createNode> =>
    createNode({ dir: join(root, name), transports: [network.transport(name)], listen: `memory://${name}` });
  const [ann, bob] = [await open('ann'), await open('bob')];
  const group = await ann.group('trip', { files: { load: 0 } });
  const trip = await bob.accept(await group.invite(), { files: { load: 0 } });
  const photo = await group.attach(new Uint8Array(700_000), { type: 'image/png' });
  await ann.close();

  const page = await render(createElement(File, { trip }));
  expect(shown).toEqual({ url: undefined, loadedBytes: 0, from: 0, error: undefined });
  await page.update(createElement(File, { trip, photo }));
  expect(shown.url).toBeUndefined();

  let again!: HearsayNode;
  await act(async () => void (await (again = await open('ann')).group('trip')));
  await until(
    () => shown.url !== undefined,
    () => act(turn),
  );
  expect(shown).toMatchObject({ loadedBytes: 700_000, from: 1, error: undefined });
  expect(shown.isUnavailable).toBeUndefined();
  const blob = await (await fetch(shown.url!)).blob();
  expect([blob.size, blob.type]).toEqual([700_000, 'image/png']);

  const { url } = shown;
  await page.update(createElement(File, { trip, photo: { ...photo, file: '../x' } }));
  await until(
    () => shown.error !== undefined,
    () => act(turn),
  );
  expect(shown).toMatchObject({ url: undefined, error: { code: 'HEARSAY_BAD_DATA' } });
  await expect(fetch(url!)).rejects.toThrow();
  await page.unmount();
  await Promise.all([again.close(), bob.close()]);
});
