/** A controlled React input on a shared Zustand store. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { createStore } from 'zustand/vanilla';
import { createNode, withGossip, wsTransport } from '../../src/index.ts';
import { zustandState } from '../../src/integrations/stores/index.ts';
import { createIdentity } from '../../src/transport/identity.ts';
import { until } from '../support/until.ts';
import { findChromium, openBrowser } from './chromium.ts';
import { bundle, serve } from './web-server.ts';

/** Without any font, as on a server, Chromium has no place for a caret. */
const FONT = createRequire(import.meta.url).resolve(
  '@fontsource-variable/atkinson-hyperlegible-next/files/atkinson-hyperlegible-next-latin-wght-normal.woff2',
);
const PAGE = `
  import { createElement } from 'react';
  import { flushSync } from 'react-dom';
  import { createRoot } from 'react-dom/client';
  import { create } from 'zustand';
  import { createNode, withGossip } from 'hearsay';
  import { zustandState } from './src/integrations/stores/index.ts';
  const useCard = create(() => ({ card: { title: 'milk', note: '' } }));
  const onChange = ({ target }) => useCard.setState(({ card }) => ({ card: { ...card, title: target.value } }));
  const Title = () => createElement('input', { value: useCard().card.title, onChange, style: { fontFamily: 'Text' } });
  globalThis.join = async (link) => {
    document.fonts.add(await new FontFace('Text', 'url(data:font/woff2;base64,${readFileSync(FONT, 'base64')})').load());
    const node = await createNode({ dir: 'ann' });
    await node.run('card', withGossip(useCard, { state: zustandState(['card']), hops: 1 }));
    await node.pals.redeem(link);
    flushSync(() => createRoot(document.body).render(createElement(Title)));
    document.querySelector('input').focus();
    document.querySelector('input').setSelectionRange(0, 0);
  };
  globalThis.titleAt = async (note) => {
    while (useCard.getState().card.note !== note) await new Promise(useCard.subscribe);
    return document.querySelector('input').value;
  };`;
declare const join: (link: string) => Promise<void>;
declare const titleAt: (note: string) => Promise<string>;

const chromium = await findChromium();

(chromium === undefined ? test.skip : test)('typing keeps its caret while a friend edits another field', async () => {
  const [browser, server] = [await openBrowser(chromium!), await serve({ '/page.js': await bundle(PAGE) })];
  const transports = [wsTransport({ origins: ['*'] })];
  const bob = await createNode({
    store: new MemoryLevel(),
    identity: createIdentity(),
    listen: 'ws://127.0.0.1:0',
    transports,
  });
  try {
    const store = createStore(() => ({ card: { title: 'milk', note: '' } }));
    const app = await bob.run('card', withGossip(store, { state: zustandState(['card']), hops: 1 }));
    const tab = await browser.open(`http://127.0.0.1:${server.port}/`);
    await tab.run((link) => join(link), await bob.pals.invite());
    const shown = [];
    for (const note of 'buy ') {
      store.setState(({ card }) => ({ card: { ...card, note } }));
      await tab.write(note);
      shown.push(await tab.run((awaited) => titleAt(awaited), note));
    }
    expect(shown).toEqual(['bmilk', 'bumilk', 'buymilk', 'buy milk']);
    await until(() => store.getState().card.title === 'buy milk', app.changed$);
  } finally {
    await Promise.all([browser.close(), bob.close()]);
    server.close();
  }
});
