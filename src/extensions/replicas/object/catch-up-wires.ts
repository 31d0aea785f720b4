/** The wires of an object's catching up, whose code loads on demand. */

/** The wire on which the object learns that the pages of a long log have ended. */
export const CAUGHT_UP_WIRE = '/object/caught-up';
/** The wire on which it learns that calls have left its log. */
export const FORGOTTEN_WIRE = '/object/forgotten';
/** The wire of the timer after which busy subscribers are asked again. */
export const PROBE_WIRE = '/object/probe';
