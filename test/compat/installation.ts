/** A build of hearsay, installed in a temporary project that has the services of the releases. */

import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import type { Service } from '../../src/engine/service/define.js';
import { ROOT } from '../docs/pages.js';
import { ProjectCopy } from '../tooling/project-copy.js';
import { HearsayProcess, until } from '../tools/cli/hearsay-process.js';
import { recorded } from './releases.js';

/** A function of releases/services, and its arguments. */
export interface ServiceChoice {
  readonly name: string;
  readonly version?: number;
  readonly options?: object;
}

/** The services that releases up to 0.8.0 have run under other rules. */
export const OLD_EDITIONS: Readonly<Record<string, 1 | 2>> = {
  ...{ shelf: 1, tasks: 1 },
  ...{ till: 2, desk: 2, wiki: 2, raffle: 2, handbook: 2 },
};

/** Returns a recorded service after the upgrade step that removes `edition: 3`. */
export const currentSourceOf = (path: string): string =>
  readFileSync(path, 'utf8').replace('edition: 3,', '');

export interface Server {
  readonly process: HearsayProcess;
  readonly url: string;
}

export class Installation {
  readonly #project = new ProjectCopy([]);
  readonly #Process: typeof HearsayProcess;
  #serviceCount = 0;

  /** `build` has the command, and `imported` is the project's dependency. */
  constructor(build = ROOT, imported = build) {
    this.#Process = class extends HearsayProcess {
      static override readonly program = join(build, 'dist/src/program/main.js');
    };
    mkdirSync(this.path('node_modules'));
    symlinkSync(imported, this.path('node_modules/hearsay'), 'junction');
    symlinkSync(join(build, 'node_modules/zod'), this.path('node_modules/zod'), 'junction');
    for (const file of readdirSync(recorded('services')))
      this.#project.write(file, currentSourceOf(recorded('services', file)));
    this.#project.write('load.mjs', 'export const load = (name) => import(name);');
  }

  path(name: string): string {
    return this.#project.path(name);
  }

  /** Imports a module as a file of the project would. */
  async load<Module>(name: string): Promise<Module> {
    const { load } = (await import(pathToFileURL(this.path('load.mjs')).href)) as {
      load: (name: string) => Promise<Module>;
    };
    return load(name);
  }

  /** By default, a service with an old edition has the changes that follow `hearsay upgrade`. */
  serviceFile(
    { name, version = 1, options = {} }: ServiceChoice,
    isUpgraded = name in OLD_EDITIONS,
  ): string {
    const source = isUpgraded ? this.#upgradedSource(name) : `${name}.mjs`;
    const file = `service-${this.#serviceCount++}.mjs`;
    this.#project.write(
      file,
      `import { ${name} } from './${source}';\nexport default ${name}(${version}, ${JSON.stringify(options)});`,
    );
    return this.path(file);
  }

  #upgradedSource(name: string): string {
    const text = readFileSync(this.path(`${name}.mjs`), 'utf8')
      .replace("'hearsay'", "'./upgraded.mjs'")
      .replace('log(?), CAST(ceil(?) AS TEXT)', 'ln(?), CAST(ceil(?) AS INTEGER)');
    this.#project.write(`${name}.next.mjs`, text);
    return `${name}.next.mjs`;
  }

  async loadService(choice: ServiceChoice): Promise<Service> {
    const url = pathToFileURL(this.serviceFile(choice)).href;
    return (await this.load<{ default: Service }>(url)).default;
  }

  start(...words: readonly string[]): HearsayProcess {
    const started = new this.#Process(...words);
    started.input('');
    return started;
  }

  /** Runs a command that must succeed, and returns its output. */
  async run(...words: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await this.start(...words).ended;
    expect(status, stderr).to.equal(0);
    return stdout;
  }

  /** Starts `hearsay serve` with a history, and waits until it is ready. `ports` are for peers and for clients. */
  async serve(name: string, ports: readonly number[], flags: readonly string[]): Promise<Server> {
    const [peers = '', clients = ''] = ports.map((port) => `127.0.0.1:${port}`);
    const process = this.start(
      'serve',
      '--name',
      name,
      '--listen',
      peers,
      '--client-listen',
      clients,
      '--keep-history',
      '3650d',
      ...flags,
    );
    let hasEnded = false;
    void process.ended.then(() => (hasEnded = true));
    for (const address of [peers, clients]) {
      await until(`${name} to be ready`, () => {
        if (hasEnded) throw new Error(`${name} has ended: ${process.stderr}`);
        return fetch(`http://${address}/readyz`).then(
          ({ ok }) => ok || null,
          () => null,
        );
      });
    }
    return { process, url: `ws://${clients}` };
  }

  async close(): Promise<void> {
    await HearsayProcess.endAll();
    this.#project.remove();
  }
}
