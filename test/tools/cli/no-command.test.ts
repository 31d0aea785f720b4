/** Tests `hearsay` without a command, at a desk. */
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { run } from './command.ts';
import { newDir } from './processes.ts';
import { spawnModule } from '../../support/child.ts';
import { buildPages } from '../web/support.ts';

if (existsSync('/usr/bin/script')) {
  beforeAll(buildPages);

  test('`hearsay` shows a page, opens it in the browser, and keeps its node in the home directory', async () => {
    const home = newDir();
    const browser = createServer().listen(0, '127.0.0.1');
    await once(browser, 'listening');
    const { port } = browser.address() as AddressInfo;
    mkdirSync(join(home, 'bin'), { recursive: true });
    writeFileSync(
      join(home, 'bin', 'xdg-open'),
      `#!${process.execPath}\nfetch('http://127.0.0.1:${port}/' + encodeURIComponent(process.argv[2]));\n`,
      { mode: 0o700 },
    );
    const hearsay = spawnModule('test/tools/cli/fixtures/at-desk.js', [home]);
    const [request, response] = (await once(browser, 'request')) as [IncomingMessage, ServerResponse];
    response.end();
    browser.close();
    const opened = await fetch(decodeURIComponent(request.url!.slice(1)), { redirect: 'manual' });
    const page = (await hearsay.line((line) => line.startsWith('Open '))).slice('Open '.length).trim();
    expect(new URL(opened.headers.get('location')!, page).href).toBe(page);
    expect(hearsay.output.join('\n')).toContain(`Saving to ${join(home, '.hearsay')}`);
    expect(await run(['status', '--dir', join(home, '.hearsay')])).toMatchObject({ code: 0 });
    expect(await run(['--dir', join(home, '.hearsay')])).toEqual({
      code: 0,
      output: [`Open ${page}`],
      errors: [`A node is running in ${join(home, '.hearsay')} already. This is its page.`],
    });
    // Ctrl-C
    hearsay.process.stdin!.write('\u0003');
    expect(await hearsay.ended).toEqual({ code: 0, signal: null });
  });
} else {
  test.skip('needs `script` for a terminal: `hearsay` opens a page', () => undefined);
}
