/** Deletes a node's databases in a browser: its data, its identity and its groups' files. The caller holds its lock. */
export async function eraseDatabases(dir: string): Promise<void> {
  const prefix = `hearsay-files/${dir}/`;
  // Firefox lists its databases from version 126 on.
  const listed = ((await indexedDB.databases?.()) ?? []).map((database) => database.name ?? '');
  const files = listed.filter((one) => one.startsWith(prefix) && !one.includes('/', prefix.length));
  for (const database of [`hearsay/${dir}`, `hearsay-identity/${dir}`, ...files])
    await new Promise((resolve, reject) => {
      const request = indexedDB.deleteDatabase(database);
      request.onsuccess = resolve;
      request.onerror = () => reject(request.error);
    });
}
