// The app of rooms.js, which its processes and its pages both run: a chat with anybody in the same room, with a list of
// members, private lines and requests.

const EVENTS = {
  line: { schema: String },
  whisper: { schema: ({ to, text }) => ({ to, text }), audience: ({ to }) => ({ to: [{ person: to }] }) },
  question: { schema: String, reply: String },
};
const ROUTES = Object.fromEntries(Object.keys(EVENTS).map((name) => [name, { receive: name }]));

/** @param hearsay the library @param home the folder of the nodes' directories */
export function membersOf({ createNode, handlers, withGossip }, home) {
  const members = new Map();
  const enter = async ({ name, room }, relay) => {
    const seen = { lines: [], whispers: [], questions: [], replies: [], failures: [], list: [] };
    const target = {
      line: (text) => void seen.lines.push(text),
      whisper: ({ text }) => void seen.whispers.push(text),
      question: (text) => (seen.questions.push(text), `${name} answers ${text}`),
    };
    const node = await createNode({ dir: `${home}-${name}`, bootstrap: [relay] });
    const options = { events: EVENTS, presence: String, hear: 'anybody', tell: 'anybody' };
    const app = await node.run(room, withGossip(handlers(target, ROUTES), options));
    app.members$.subscribe(({ all }) => (seen.list = all.map(({ id, value }) => `${id} ${value}`)));
    app.events$.subscribe(({ name, value }) => name === 'stranded' && seen.failures.push(`stranded: ${value}`));
    const events = [];
    node.events$.subscribe((event) => events.push({ atMs: Date.now(), ...event, error: event.error?.message }));
    members.set(name, { node, app, seen, events });
    return [name, node.id];
  };
  const write = ({ from, to, texts }) => {
    if (!members.has(from)) return;
    const { app, seen, events } = members.get(from);
    const sinceMs = Date.now();
    const failed = ({ code, value }) => {
      const last = events.filter(({ peer }) => peer === to).slice(-8);
      const ofReader = last.map(({ atMs, ...event }) => JSON.stringify({ ms: atMs - sinceMs, ...event }));
      seen.failures.push(`${texts[0]}: ${code} ${value} after ${Date.now() - sinceMs} ms. ${ofReader.join(' ')}`);
    };
    for (const text of texts) app.publish('whisper', { to, text }).catch(failed);
    app.ask(to, 'question', texts[0]).then((reply) => seen.replies.push(reply), failed);
  };
  const each = (work) => Promise.all([...members].map(async ([name, member]) => [name, await work(member, name)]));
  return {
    /** @returns the names with their ids */
    start: (people, relay) => Promise.all(people.map((person) => enter(person, relay))),
    /** Each publishes these lines, and takes the last one as its value. */
    say: (all) =>
      each(async ({ app }, name) => {
        const texts = all.map((words) => `${name}: ${words}`);
        await Promise.all([...texts.map((text) => app.publish('line', text)), app.present(texts.at(-1))]);
      }),
    /** Sends each letter's texts as private lines, and the first also as a request. */
    write: (letters) => letters.forEach(write),
    async leave(names) {
      for (const name of names) {
        await members.get(name)?.node.close();
        members.delete(name);
      }
    },
    seen: () => each(({ seen }) => seen),
    explain: () => each(({ app }) => app.explain()),
  };
}
