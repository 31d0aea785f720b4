import { createRoot } from 'react-dom/client';
import { App } from './App.tsx';
import './style.css';

createRoot(document.querySelector('#root') as Element).render(<App />);

// Plain HTTP has no service workers. The page then needs the network to start.
if ('serviceWorker' in navigator) navigator.serviceWorker.register('service-worker.js').catch(console.warn);
