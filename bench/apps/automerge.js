export * from '../chats/automerge.js';
