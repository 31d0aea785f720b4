/**
 * Serves the page of an example. Whoever opens one of its links is a member, in a browser tab or on a phone in the same
 * network.
 */
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { wsTransport, type Group, type HearsayNode, type NodeOptions, type WsTransportOptions } from 'hearsay';

const HTML = `<!doctype html>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>hearsay</title>
<style>
  body { font: 1.1rem/1.5 system-ui; max-width: 32rem; margin: 2rem auto; padding: 0 1rem }
  input, button { font: inherit; width: 100%; padding: .5rem .75rem; margin: .2rem 0; box-sizing: border-box; border: 1px solid #8886; border-radius: .5rem }
  button { text-align: left; background: #8881 }
  p { margin: .2rem 0 }
</style>
<script type="module" src="/page.js"></script>
One moment …`;

/** Options for a node that serves a page with this script. Any bundler will do. */
export async function webPage(script: URL, port: string): Promise<Pick<NodeOptions, 'listen' | 'transports'>> {
  // Without `tsconfigRaw`, esbuild would follow the paths in this project's own tsconfig.json.
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(script)],
    bundle: true,
    minify: true,
    format: 'esm',
    write: false,
    tsconfigRaw: {},
  });
  const page: WsTransportOptions['page'] = ({ url }, response) => {
    const isScript = url === '/page.js';
    response.writeHead(200, { 'Content-Type': isScript ? 'text/javascript' : 'text/html' });
    response.end(isScript ? outputFiles[0]!.contents : HTML);
  };
  return { listen: `ws://0.0.0.0:${port}`, transports: [wsTransport({ page })] };
}

/** Prints a link to the page, and another one whenever a friend has come: each lets one person in. */
export async function printLinks(
  node: HearsayNode,
  group: Pick<Group, 'invite' | 'people$'>,
  print: (line: string) => void,
): Promise<void> {
  const next = async (): Promise<void> =>
    print(`For one friend: ${node.addresses[0]!.replace(/^ws(.*)#.*/, 'http$1')}/#${await group.invite()}`);
  let count = Infinity;
  group.people$.subscribe(({ length }) => {
    if (length > count) void next();
    count = length;
  });
  await next();
}
