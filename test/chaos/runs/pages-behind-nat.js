// Two Chromiums on HTTPS, each behind a NAT of its own, meet through an MQTT broker or a wss:// relay. Their link must
// become direct with a STUN server, and carry their calls without one. Needs what namespaces.js needs, and `chromium`,
// `mosquitto`, `turnserver` (coturn) and `openssl`.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { addHome, addHost, DAN, inNetwork, whyNot } from './namespaces.js';
import { openPage } from './page-in-namespace.js';

const CASES = [
  { through: 'broker', router: 'same port', hasStun: true, isDirect: true },
  { through: 'broker', router: 'no UDP', hasStun: true, isDirect: false },
  { through: 'relay', router: 'same port', hasStun: true, isDirect: true },
  { through: 'relay', router: 'same port', hasStun: false, isDirect: false },
];
/** How long a link may take to become direct, and how long one that must stay relayed is watched. */
const PATIENCE_MS = { direct: 30_000, relayed: 10_000 };
const CASE_MS = 120_000;
const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

const PAGE = `
import { createNode, rtcTransport, withGossip } from 'hearsay';
import { mqttTransport } from 'hearsay/mqtt';

const until = async (holds, ms = Infinity) => {
  for (const end = Date.now() + ms; !holds() && Date.now() < end; ) await new Promise((done) => setTimeout(done, 50));
  return holds();
};
window.start = async ({ through, hasStun }) => {
  const node = await createNode({
    dir: 'list',
    stun: hasStun ? ['stun:${DAN}'] : [],
    ...(through === 'broker'
      ? { transports: [mqttTransport(['wss://${DAN}:9001/mqtt']), rtcTransport()] }
      : { bootstrap: ['wss://${DAN}:7700'] }),
  });
  const list = { items: [], add: (item) => list.items.push(item) };
  const app = await node.run('list', withGossip(list, { methods: { add: String }, reset: () => (list.items = []), existing: 'discard', hops: 1 }));
  window.invite = () => node.pals.invite();
  window.redeem = (link) => node.pals.redeem(link);
  window.goesDirect = (friend, ms) => until(() => node.links().some((link) => link.peer === friend && !link.isCarried), ms);
  window.exchange = (count) => app.call.add('item').then(() => until(() => list.items.length === count));
};`;

/** Serves the page, and with the argument `relay` is one. */
const SERVER = `
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { createNode, wsTransport } from 'hearsay';

const [, dir, through] = process.argv;
const tls = { cert: readFileSync(dir + '/cert.pem'), key: readFileSync(dir + '/key.pem') };
const transports = [wsTransport({ tls, origins: ['https://${DAN}'] })];
if (through === 'relay') await createNode({ dir: dir + '/relay', listen: 'wss://${DAN}:7700', relay: 'anybody', transports });
createServer(tls, ({ url }, response) => {
  response.setHeader('Content-Type', url === '/' ? 'text/html' : 'text/javascript');
  response.end(url === '/' ? '<script type="module" src="/page.js"></script>' : readFileSync(dir + '/page.js'));
}).listen(443, '${DAN}', () => console.error('serving'));`;

/** @returns a verdict, and a table of the cases */
export async function runPages({ progress }) {
  const fault = whyNot();
  if (fault !== undefined) return { ok: false, table: `This machine lets us make no networks with routers. ${fault}` };
  const stdin = { contents: PAGE, resolveDir: ROOT };
  const { outputFiles } = await build({ stdin, tsconfigRaw: {}, bundle: true, format: 'esm', write: false });
  const rows = ['| through | routers | `stun` | link |', '|---|---|---|---|'];
  let ok = true;
  for (const one of CASES) {
    const { isDirect, text } = await inNetwork(CASE_MS, (place) => meet(one, outputFiles[0].text, place)).catch(
      (error) => ({
        text: `FAILED: ${error.message}`,
      }),
    );
    ok &&= isDirect === one.isDirect;
    rows.push(`| ${one.through} | ${one.router} | ${one.hasStun ? 'yes' : 'no'} | ${text} |`);
    progress(rows.at(-1));
  }
  return { ok, table: rows.join('\n') };
}

async function meet(one, script, place) {
  writeFileSync(join(place.dir, 'page.js'), script);
  const middle = await startServers(one.through, place);
  const pages = await Promise.all(
    [1, 2].map((number) => openPage(`https://${DAN}/`, addHome(number, one.router), place)),
  );
  const [ann, bob] = pages;
  await Promise.all(pages.map((call) => call('start', one)));
  const link = await ann('invite');
  const startMs = performance.now();
  const since = () => `${((performance.now() - startMs) / 1000).toFixed(1)} s`;
  const friend = await bob('redeem', link);
  const linked = `friends after ${since()}`;
  const isDirect = await bob('goesDirect', friend, one.isDirect ? PATIENCE_MS.direct : PATIENCE_MS.relayed);
  const text = isDirect ? `${linked}, **direct** after ${since()}` : `${linked}, relayed`;
  await Promise.all(pages.map((call) => call('exchange', 2)));
  // A direct link must do without the server in the middle.
  if (isDirect) middle.kill('SIGKILL');
  await Promise.all(pages.map((call) => call('exchange', 4)));
  return { isDirect, text };
}

/** @returns the process of the broker or the relay */
async function startServers(through, { dir, start }) {
  const space = addHost('dan', DAN);
  const certify = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=test -keyout key.pem -out cert.pem';
  execFileSync('openssl', certify.split(' '), { cwd: dir, stdio: 'ignore' });
  const stun = `turnserver -n --stun-only --no-cli --no-tls --no-dtls -L ${DAN} -l stdout`.split(' ');
  start(space, [...stun, '--pidfile', join(dir, 'turn.pid'), '--db', join(dir, 'turn.db')], 'ignore');
  const server = start(space, [process.execPath, '--input-type=module', '-e', SERVER, dir, through]);
  await says(server, 'serving');
  if (through === 'relay') return server;
  const config = `user root\nallow_anonymous true\nlistener 1883 127.0.0.1\nlistener 9001 ${DAN}\nprotocol websockets\nsocket_domain ipv4`;
  writeFileSync(join(dir, 'broker.conf'), `${config}\ncertfile ${dir}/cert.pem\nkeyfile ${dir}/key.pem\n`);
  const broker = start(space, ['mosquitto', '-c', join(dir, 'broker.conf')]);
  await says(broker, ' running');
  return broker;
}

function says(child, words) {
  let text = '';
  return new Promise((resolve, reject) => {
    child.stderr.on('data', (chunk) => (text += chunk).includes(words) && resolve());
    void once(child, 'close').then(() => reject(new Error(text)));
  });
}
