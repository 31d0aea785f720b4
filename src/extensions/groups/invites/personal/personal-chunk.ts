/** The code-splitting entry for making and opening personal links (docs/protocol/personal-links.md). */
export { makeLink } from './make-link.ts';
export { PersonalRoute } from './personal-route.ts';
