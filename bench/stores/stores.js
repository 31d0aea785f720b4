// A store's edit, typing, a newcomer and a restart, beside Yjs, Loro and automerge-repo.
// npm run bench -- stores [--changes 10000,100000] [--cards 200] [--systems a,b] [--rows a,b] [--turns 3]
//   [--cache <dir>]
// `--turns 0` only fills the cache.
import { parseArgs } from 'node:util';
import {
  cell,
  chosen,
  expectBoard,
  historyOf,
  newcomer,
  OPTIONS,
  printHead,
  printRow,
  withAuthor,
} from '../lib/store-runs.js';

/** @import { System } from '../lib/store-person.js' */
/** @import { History } from '../lib/store-runs.js' */

const STEPS = 200;
/** The edits from one of a store's checkpoints to the next. */
const CYCLE = 1_024;
const SYSTEMS = {
  friends: { title: 'hearsay, friends', module: 'hearsay' },
  group: { title: 'hearsay, group', module: 'hearsay', inGroup: true },
  yjs: { title: 'Yjs', module: 'yjs' },
  loro: { title: 'Loro', module: 'loro' },
  automerge: { title: 'automerge-repo', module: 'automerge' },
};
const ROWS = {
  edit: { edit: 'an edit, CPU ms', early: 'an edit soon after the start, CPU ms' },
  typing: { key: 'a key in a note of 20 KB, CPU ms' },
  newcomer: { join: 'a newcomer, CPU ms', kb: 'its traffic, KB', sets: 'times that its store is set' },
  restart: { restart: 'a restart, CPU ms' },
};

const { values } = parseArgs({
  options: {
    ...OPTIONS,
    changes: { type: 'string', default: '10000,100000' },
    cards: { type: 'string', default: '200' },
    systems: { type: 'string' },
    rows: { type: 'string' },
  },
});
const systems = chosen('systems', values.systems, SYSTEMS).map((name) => SYSTEMS[name]);
const rows = chosen('rows', values.rows, ROWS);

/** One turn. Its processes write profiles under `--profile <dir>`. @param {System} system @param {History} history */
function measure(system, history) {
  /** @type {Record<string, number | undefined>} */
  const figures = {};
  return withAuthor(
    system,
    history,
    async (author, restart) => {
      if (rows.includes('newcomer')) {
        const { ms, bytes, sets } = await newcomer(system, history, author, values.profile);
        Object.assign(figures, { join: ms, kb: bytes / 1_000, sets });
      }
      if (rows.includes('edit')) {
        figures['early'] = await author.ask('edit', { ...history, count: STEPS });
        const changes = history.changes + 2 * STEPS;
        figures['edit'] = await author.ask('edit', { ...history, changes, count: CYCLE, warmUp: 0 });
      }
      if (rows.includes('typing')) figures['key'] = await author.ask('type', STEPS);
      return Object.assign(figures, { restart });
    },
    values.profile,
  );
}

for (const changes of values.changes.split(',').map(Number)) {
  const columns = [];
  for (const system of systems) {
    const history = await historyOf(values.cache, system, { cards: Number(values.cards), changes });
    expectBoard(history, columns[0]?.history ?? history);
    columns.push({ system, history, turns: /** @type {Record<string, number | undefined>[]} */ ([]) });
  }
  for (let turn = 0; turn < Number(values.turns); turn += 1)
    for (const { system, history, turns } of turn % 2 === 0 ? columns : columns.toReversed())
      turns.push(await measure(system, history));
  printHead([`${values.cards} cards, ${changes.toLocaleString('en')} changes`, ...systems.map(({ title }) => title)]);
  for (const [figure, title] of rows.flatMap((row) => Object.entries(ROWS[row])))
    printRow([title, ...columns.map(({ turns }) => cell(turns.map((turn) => turn[figure] ?? NaN)))]);
}
