// The app of rooms.js, which its processes and its pages both run: a chat with anybody in the same room.

/** @param hearsay the library @param home the folder of the nodes' directories */
export function membersOf({ createNode, defineMarks, withGossip }, home) {
  const marks = defineMarks({ line: (data) => String(data) });
  const members = new Map();
  const enter = async ({ name, room }, relay) => {
    const node = await createNode({ dir: `${home}-${name}`, bootstrap: [relay] });
    const app = await node.run(room, withGossip({}, { marks, hops: 7, hear: 'anybody', tell: 'anybody' }));
    const heard = [];
    app.received$.subscribe(({ data }) => heard.push(data));
    members.set(name, { app, heard });
  };
  const each = (work) => Promise.all([...members].map(async ([name, member]) => [name, await work(member, name)]));
  return {
    start: async (people, relay) => void (await Promise.all(people.map((person) => enter(person, relay)))),
    say: async (words) => void (await each(({ app }, name) => app.publish('line', `${name}: ${words}`))),
    heard: () => each(({ heard }) => heard),
    explain: () => each(({ app }) => app.explain()),
  };
}
