/** A modal dialog. Escape closes it, and it traps the keyboard focus. */
import type { Signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { ComponentChildren, VNode } from 'preact';

interface DialogProps {
  readonly name: string;
  readonly title: string;
  readonly isOpen: Signal<boolean>;
  readonly children: ComponentChildren;
}

export function Dialog({ name, title, isOpen, children }: DialogProps): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => (isOpen.value ? dialog.current!.showModal() : dialog.current!.close()), [isOpen.value]);
  return (
    <dialog ref={dialog} aria-labelledby={name} onClose={() => (isOpen.value = false)}>
      <header>
        <h2 id={name} tabIndex={-1} autofocus>
          {title}
        </h2>
        <button class="text" onClick={() => (isOpen.value = false)}>
          Close
        </button>
      </header>
      {children}
    </dialog>
  );
}
