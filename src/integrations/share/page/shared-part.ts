/** A page's data without the fields that `local` keeps on the device. Sans-I/O. */
import { LocalFields } from '../../../extensions/replicas/state/local-fields.ts';

/** Each such field becomes a function, which comparisons skip. `withGossip` explains a `local` that has no paths. */
export function sharedPart(local: unknown): (data: unknown) => unknown {
  const fields = new LocalFields(Array.isArray(local) ? local.map((path) => String(path).split('.')) : []);
  return (data) => fields.box(data);
}
