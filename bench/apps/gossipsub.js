export * from '../chats/gossipsub.js';
