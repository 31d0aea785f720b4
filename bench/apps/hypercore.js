export * from '../chats/hypercore.js';
