/**
 * Trust settings as a state-based CRDT (Shapiro et al., 2011): a map of registers, each with a version vector. A write
 * replaces the writes that its device had seen. Of concurrent writes, the more restrictive value wins, such as the
 * lower hop limit. Sans-I/O.
 */

/** The version vector of one setting: a counter for each device that wrote it, keyed by a prefix of its id. */
export type RegisterVersion = Readonly<Record<string, number>>;
export type Register = readonly [value: unknown, version: RegisterVersion];
export type Registers = Readonly<Record<string, Register>>;
/** Ranks a register's value by how much trust it grants. Of concurrent writes, the lower rank wins. */
export type Permissiveness = (key: string, value: unknown) => number;

/** The length of the id prefix, in hex digits, that tells one person's devices apart. */
const DEVICE_DIGITS = 8;

/**
 * The version vector for a new write by `device`.
 * @param least a lower bound for its counter. Pass the time, so that it still rises after a restore
 */
export function nextVersion(before: RegisterVersion | undefined, device: string, least: number): RegisterVersion {
  const key = device.slice(0, DEVICE_DIGITS);
  return { ...before, [key]: Math.max((before?.[key] ?? 0) + 1, least) };
}

export function mergeRegisters(ours: Registers, theirs: Registers, openness: Permissiveness): Registers {
  const all = new Map(Object.entries(ours));
  for (const [key, other] of Object.entries(theirs)) {
    const one = all.get(key);
    all.set(key, one === undefined ? other : merged(one, other, (value) => openness(key, value)));
  }
  return Object.fromEntries(all);
}

function merged(a: Register, b: Register, openness: (value: unknown) => number): Register {
  const isAhead = ([, one]: Register, [, other]: Register): boolean =>
    Object.entries(one).some(([device, count]) => count > (other[device] ?? 0));
  if (isAhead(a, b) !== isAhead(b, a)) return isAhead(a, b) ? a : b;
  const version = { ...a[1] };
  for (const [device, count] of Object.entries(b[1])) version[device] = Math.max(count, version[device] ?? 0);
  const order = openness(a[0]) - openness(b[0]) || (JSON.stringify(a[0]) <= JSON.stringify(b[0]) ? -1 : 1);
  return [order < 0 ? a[0] : b[0], version];
}
