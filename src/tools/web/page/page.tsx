/** The entry point of the web page for a node on this machine. */
import { render } from 'preact';
import { App, listenToKeys } from './app.tsx';
import { connect } from './remote-node.ts';

render(<App />, document.body);
listenToKeys();
void connect();
