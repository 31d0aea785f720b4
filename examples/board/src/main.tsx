import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { Board } from './Board.tsx';
import { People } from './People.tsx';
import './style.css';

createRoot(document.getElementById('root')!).render(
  <StrictMode>
    <header>
      <h1>Board</h1>
      <People />
    </header>
    <Board />
  </StrictMode>,
);
