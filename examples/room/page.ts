/** Draws the room. Only room.ts knows hearsay. */
import { enter, type Line, type Room, type Sign } from './room.ts';

declare const RELAY: string; // main.ts fills it in.

interface SavedLine extends Line {
  /** Both are missing in an own line. */
  readonly id?: string;
  readonly by?: string;
}

const BEAT_MS = 2_000;
/** A person whose signs stay away for this long has left. */
const SILENCE_MS = 7_000;
/** A page that enters also gets recent signs of people who have left. Clocks may differ by this much. */
const STALE_MS = 30_000;
const MAX_LINES = 200;
const COLOURS = 8;
const NAMES = 'Badger Crane Finch Fox Heron Lynx Marten Newt Otter Puffin Robin Seal Stoat Swift Wren'.split(' ');

if (location.hash === '') history.replaceState(null, '', `#${crypto.randomUUID().replaceAll('-', '')}`);
const roomId = location.hash.slice(1, 41);
const thisTab = crypto.randomUUID();
localStorage['name'] ||= NAMES[Math.floor(Math.random() * NAMES.length)];

const find = <T extends HTMLElement>(selector: string): T => document.querySelector<T>(selector)!;
const [floor, log] = [find('.floor'), find('.lines')];
const [nameInput, textInput] = [find<HTMLInputElement>('#name'), find<HTMLInputElement>('#text')];
const others = new Map<string, { readonly sign: Sign; readonly seenAt: number; readonly cursor: HTMLElement }>();
let pointer: Sign['pointer'] = null;

const ownName = (): string => localStorage['name'] as string;
const savedLines = (): SavedLine[] => JSON.parse(localStorage.getItem(`lines/${roomId}`) ?? '[]') as SavedLine[];

const room: Room = {
  say: keep,
  onLine: (line, { id, by }) => keep({ ...line, id, by }),
  show() {},
  onSign(sign, { by }) {
    if (Date.now() - sign.at > STALE_MS) return;
    const known = others.get(by);
    const cursor = known?.cursor ?? floor.appendChild(element('div', 'cursor', '', by));
    others.set(by, { sign, seenAt: Date.now(), cursor });
    cursor.dataset['name'] = sign.name;
    cursor.hidden = sign.pointer === null;
    if (sign.pointer !== null) cursor.style.translate = `${sign.pointer[0] * 100}cqw ${sign.pointer[1] * 100}cqh`;
    if (known?.sign.name !== sign.name) drawPeople();
  },
};

/** A handler runs in one tab, and can run again after a reload. So the lines are in `localStorage`, each once. */
function keep(line: SavedLine): void {
  const lines = savedLines();
  if (line.id !== undefined && lines.some(({ id }) => id === line.id)) return;
  localStorage.setItem(`lines/${roomId}`, JSON.stringify([...lines, line].slice(-MAX_LINES)));
  drawLines();
}

/** Each sign brings the node to its tab, so only the tab that the user has visited last sends them. */
function sendSign(): void {
  if (!document.hidden && localStorage[`front/${roomId}`] === thisTab)
    room.show({ name: ownName(), pointer, at: Date.now() });
}

function element(tag: string, className: string, text: string, person?: string): HTMLElement {
  const made = Object.assign(document.createElement(tag), { className, textContent: text });
  if (person !== undefined) made.dataset['colour'] = `${parseInt(person.slice(0, 4), 16) % COLOURS}`;
  return made;
}

function drawLines(): void {
  const items = savedLines().map(({ name, text, at, by }, index, all) => {
    const item = element('li', by === undefined ? 'own' : '', '', by);
    const time = new Date(at).toLocaleTimeString([], { hour: 'numeric', minute: '2-digit' });
    const isSameAuthor = index > 0 && all[index - 1]?.by === by;
    if (!isSameAuthor) item.append(element('b', '', by === undefined ? 'You' : name), element('time', '', time));
    item.append(element('p', '', text));
    return item;
  });
  log.replaceChildren(...items);
  log.scrollTop = log.scrollHeight;
}

function drawPeople(): void {
  const people = [...others].map(([id, { sign }]) => element('li', '', sign.name, id));
  find('.people').replaceChildren(element('li', 'own', 'You'), ...people);
  find('.count').textContent = others.size === 0 ? 'Only you are here' : `${others.size + 1} people are here`;
  document.body.classList.toggle('alone', others.size === 0);
}

function beat(): void {
  sendSign();
  for (const [id, { seenAt, cursor }] of others) {
    if (Date.now() - seenAt < SILENCE_MS) continue;
    cursor.remove();
    others.delete(id);
    drawPeople();
  }
}

function point(event: PointerEvent): void {
  const { left, top, width, height } = floor.getBoundingClientRect();
  const within = (share: number): number => Math.min(1, Math.max(0, share));
  pointer = [within((event.clientX - left) / width), within((event.clientY - top) / height)];
  sendSign();
}

function comeToFront(): void {
  localStorage[`front/${roomId}`] = thisTab;
  sendSign();
}

floor.onpointermove = point;
floor.onpointerdown = point;
// A finger's pointer stays where it was lifted.
floor.onmouseleave = () => ((pointer = null), sendSign());
nameInput.value = ownName();
nameInput.oninput = () => ((localStorage['name'] = nameInput.value.trim() || 'Somebody'), sendSign());
find('form').onsubmit = (event) => {
  event.preventDefault();
  if (textInput.value.trim() !== '') room.say({ name: ownName(), text: textInput.value.trim(), at: Date.now() });
  textInput.value = '';
};
find('.copy').onclick = ({ target }) => {
  const say = (text: string): void => void ((target as HTMLElement).textContent = text);
  void navigator.clipboard.writeText(location.href).then(() => (say('Copied'), setTimeout(say, 2_000, 'Copy link')));
};
// A phone's keyboard shrinks the list.
new ResizeObserver(() => (log.scrollTop = log.scrollHeight)).observe(log);
onfocus = comeToFront;
onstorage = ({ key }) => key === `lines/${roomId}` && drawLines();
onhashchange = () => location.reload();

drawLines();
drawPeople();
enter(roomId, room, RELAY).then(comeToFront, (error: Error) => (find('.count').textContent = error.message));
setInterval(beat, BEAT_MS);
