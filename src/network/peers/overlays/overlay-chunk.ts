/** The code that a node needs only once it joins a topic's overlay. A code-splitting entry. */
export { MemberSeeker } from './member-seeker.ts';
export { TopicOverlay } from './topic-overlay.ts';
