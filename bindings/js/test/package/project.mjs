// A user's project outside the checkout, with the packed package.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { checkout, scratchFolder } from '../browser/harness/programs.mjs';
import { until } from '../browser/harness/until.mjs';

let tarball;

export function packedTarball() {
  if (tarball) return tarball;
  const folder = scratchFolder();
  const name = execFileSync('npm', ['pack', '--silent', '--pack-destination', folder], {
    cwd: join(checkout, 'bindings/js'),
  });
  return (tarball = join(folder, String(name).trim()));
}

/** Returns a new folder with the npm packages that `make dist` would make of these programs. */
export function npmPackages(...programs) {
  const folder = join(scratchFolder(), 'packages');
  const words = [folder, '--only-npm', '--programs', ...programs, '--packages', packedTarball()];
  execFileSync('python3', ['-B', join(checkout, 'packaging/make-dist'), ...words]);
  return folder;
}

/** `variables` are added to the environment of its commands. */
export function newProject(t, variables = {}) {
  const folder = scratchFolder();
  const env = {
    ...process.env,
    NEXT_TELEMETRY_DISABLED: '1',
    NO_COLOR: '1',
    npm_config_prefer_offline: 'true',
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
    ...variables,
  };
  return {
    folder,
    env,
    write(name, content) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), content);
    },
    run: (commands) => execFileSync('sh', ['-ec', commands], { cwd: folder, env, encoding: 'utf8' }),
    /** Starts a server, and waits until it answers at `url`. Returns a function that acts like Ctrl-C. */
    async serve(command, url) {
      const child = spawn('sh', ['-c', `exec ${command}`], { cwd: folder, env, detached: true });
      const closed = once(child, 'close');
      let output = '';
      for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
      const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
      const stop = async () => {
        if (!hasEnded()) process.kill(-child.pid, 'SIGINT');
        await closed;
      };
      t.after(stop);
      await until(() => {
        if (hasEnded()) throw new Error(`${command} has ended: ${output}`);
        return fetch(url, { method: 'HEAD' }).catch(() => false);
      });
      return stop;
    },
  };
}
