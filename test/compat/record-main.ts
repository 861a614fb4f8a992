/** `npm run record`: freezes the protocol, the data and the public interface of the version that is being released. */

import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { HEARSAY_VERSION } from '../../src/compat/release.js';
import { sharedBrowser } from '../tools/page/browser.js';
import { FRAMES_FILE, sampleFrames } from './frames.js';
import { Installation } from './installation.js';
import {
  asRecord,
  currentInterface,
  INTERFACE_FILE,
  recordedInterface,
} from './interface/interface.js';
import { recorded } from './releases.js';
import { recordFiles } from './stored/record-files.js';
import { recordNewRows } from './stored/record-new-rows.js';
import { recordNotebook } from './stored/record-notebook.js';
import { recordRelated } from './stored/record-related.js';
import { recordRows } from './stored/record-rows.js';
import { recordShops } from './stored/record-shops.js';
import { recordSites } from './stored/record-sites.js';
import { recordUndone } from './stored/record-undone.js';
import { recordWrites } from './stored/record-writes.js';
import { recordFixtures } from './stored/record.js';

const target = recorded(HEARSAY_VERSION);
if (existsSync(target)) {
  console.error(
    `${HEARSAY_VERSION} is recorded already, and must not change: raise the version first`,
  );
  process.exit(1);
}

const facts = [...recordedInterface(), ...(await currentInterface())];
const browser = await sharedBrowser();
const installation = new Installation();
try {
  const folder = installation.path('recorded');
  mkdirSync(folder);
  writeFileSync(join(folder, FRAMES_FILE), gzipSync(JSON.stringify(await sampleFrames())));
  for (const state of ['memory', 'disk'] as const)
    await recordFixtures(installation, folder, state);
  await recordSites(installation, folder);
  await recordRows(installation, folder);
  await recordNewRows(installation, folder);
  await recordWrites(installation, folder);
  await recordFiles(installation, folder);
  await recordUndone(installation, folder);
  await recordRelated(installation, folder);
  await recordShops(installation, folder);
  await recordNotebook(installation, folder);
  cpSync(folder, target, { recursive: true });
  writeFileSync(INTERFACE_FILE, asRecord(facts));
  console.log(`wrote ${target} and ${INTERFACE_FILE}`);
} finally {
  await Promise.all([installation.close(), browser.close()]);
}
