/** Opens a page in the user's browser, on a computer with a desktop. */
import { spawn } from 'node:child_process';
import { env, platform } from 'node:process';

/** Opens a URL in the default browser. Failures are ignored, because `hearsay up` also prints the URL. */
export function openInBrowser(url: string): void {
  const [program, ...args] = opener();
  if (program !== undefined)
    spawn(program, [...args, url], { stdio: 'ignore', detached: true })
      .on('error', () => undefined)
      .unref();
}

function opener(): readonly string[] {
  // Open no browser in an SSH session, since the user's desktop is on another computer.
  if (env['SSH_CONNECTION'] !== undefined) return [];
  if (platform === 'darwin') return ['open'];
  if (platform === 'win32') return ['rundll32', 'url.dll,FileProtocolHandler'];
  return env['DISPLAY'] === undefined && env['WAYLAND_DISPLAY'] === undefined ? [] : ['xdg-open'];
}
