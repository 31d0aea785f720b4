import { FONT_STYLE, ROOT } from './shared-page.ts';

/** Builds examples/lend from the sources. @returns its files, by path */
export async function lendFiles(relay: string): Promise<ReadonlyMap<string, Uint8Array>> {
  const { buildSite } = (await import(`${ROOT}examples/lend/build.mjs`)) as {
    buildSite: (relay: string, options: object) => Promise<Map<string, Uint8Array>>;
  };
  const alias = { hearsay: `${ROOT}src/index.ts`, 'hearsay/react': `${ROOT}src/integrations/react.ts` };
  const options = { alias, tsconfig: `${ROOT}config/tsconfig.browser.json`, footer: { css: FONT_STYLE } };
  const files = await buildSite(relay, options);
  return new Map(Array.from(files, ([name, content]) => [`/${name.replace('index.html', '')}`, content]));
}
