import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { Board } from './Board.tsx';
import { InviteHint } from './InviteHint.tsx';
import { Undo } from './Undo.tsx';
import './style.css';

createRoot(document.getElementById('root')!).render(
  <StrictMode>
    <header>
      <h1>Board</h1>
      <Undo />
      <InviteHint />
    </header>
    <Board />
  </StrictMode>,
);

if (import.meta.env?.PROD) void navigator.serviceWorker?.register('service-worker.js');
