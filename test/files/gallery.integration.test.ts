/** A gallery and a video in Chromium. `GALLERY=2000` makes this the large trial, which prints its figures. */

import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { BrowserContext } from 'playwright-core';
import { connect, createToken, describeFile, startCluster, uploadFile } from '../../src/index.js';
import { headlessPath } from '../tools/page/browser.js';
import { newDevice, servePage } from './browser.js';
import { service } from './photos-service.js';
import {
  add,
  ANN,
  attach,
  cleanUp,
  closedLater,
  newFolder,
  photo,
  relayTo,
  start,
} from './support.js';
import { webmOf } from './webm.js';

const GALLERY = Number(process.env['GALLERY'] ?? 400);
/** Chromium reads about 10 MB ahead, whatever the size. */
const VIDEO_MB = 300;
const report = (line: string): void => void (process.env['GALLERY'] && console.log(line));

const SCRIPT = `import { createElement as h } from 'react';
import { createRoot } from 'react-dom/client';
import { fileUrl, openStore, withFiles } from '../../src/offline-browser.js';
import { createHooks } from '../../src/react.js';
const scope = ['ofTeam', { team: 'ann' }];
window.begin = async (url, token) =>
  void (window.store = await openStore(url, { storage: 'photos', user: 'ann', files: withFiles(), ...(token && { token }) }));
const { StoreProvider, useFile } = createHooks(async () => store);
window.show = (images) => new Promise((resolve, onError) => {
  let left = images.length;
  const onLoad = () => --left || resolve();
  const Thumbnail = ({ image }) => h('img', { src: useFile(image, ...scope).url, width: 48, height: 48, onLoad, onError });
  createRoot(document.body.appendChild(document.createElement('div'))).render(
    h(StoreProvider, { user: 'ann' }, images.map((image) => h(Thumbnail, { key: image.hash, image }))));
});
window.noise = (width, height) => {
  const canvas = Object.assign(document.createElement('canvas'), { width, height });
  const values = Uint8ClampedArray.from({ length: 4 * width * height }, (_, at) => (at % 4 === 3 ? 255 : Math.random() * 256));
  canvas.getContext('2d').putImageData(new ImageData(values, width), 0, 0);
  return canvas.toDataURL('image/webp', 0.7).split(',')[1];
};
const video = document.createElement('video');
const playsPast = (seconds) => new Promise((resolve, reject) => {
  video.ontimeupdate = () => !video.seeking && video.currentTime > seconds && resolve();
  video.onerror = () => reject(new Error(video.error.message));
});
window.playAndSeek = async (file) => {
  Object.assign(document.body.appendChild(video), { muted: true, src: await fileUrl(store, file, ...scope) });
  await Promise.all([video.play(), playsPast(0.3)]);
  await playsPast((video.currentTime = 0.8 * video.duration) + 0.3);
  return video.getVideoPlaybackQuality().totalVideoFrames;
};`;

/** A GIF of one pixel, which ignores what follows its end. */
const GIF = Buffer.from('R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7', 'base64');

/** The CPU time of all the browser's processes. */
async function cpuSecondsOf(device: BrowserContext): Promise<number> {
  const session = await device.browser()?.newBrowserCDPSession();
  const { processInfo = [] } = (await session?.send('SystemInfo.getProcessInfo')) ?? {};
  return processInfo.reduce((sum, { cpuTime }) => sum + cpuTime, 0);
}

describe('files in Chromium', function () {
  this.timeout(900_000);
  before(function () {
    if (headlessPath === undefined) this.skip();
  });
  afterEach(cleanUp);

  it('cost at most 15 times the CPU time for ten times the thumbnails', async () => {
    const { url, ann } = await start({ replicas: 1 });
    const blobs = Array.from(
      { length: GALLERY },
      () => new Blob([GIF, photo(5000)], { type: 'image/gif' }),
    );
    for (let at = 0; at < GALLERY; at += 20)
      await Promise.all(blobs.slice(at, at + 20).map((blob) => add(ann, blob)));
    const [site, images] = [await servePage(SCRIPT), await Promise.all(blobs.map(describeFile))];
    async function secondsOf(count: number): Promise<number[]> {
      const device = await newDevice();
      const page = await device.newPage();
      const seconds: number[] = [];
      for (const _ of ['from the cluster', 'from the device']) {
        await page.goto(site);
        await page.evaluate(`begin('${url}')`);
        const before = await cpuSecondsOf(device);
        await page.evaluate(`show(${JSON.stringify(images.slice(0, count))})`);
        seconds.push((await cpuSecondsOf(device)) - before);
      }
      await device.close();
      report(`${count} thumbnails: ${seconds.map((each) => each.toFixed(2)).join(' s, then ')} s`);
      return seconds;
    }
    const [few, many] = [await secondsOf(GALLERY / 10), await secondsOf(GALLERY)];
    for (const [at, seconds] of many.entries()) expect(seconds / Number(few[at])).to.be.at.most(15);
  });

  it('play and seek in a video with tokens on, before a tenth of it has arrived', async () => {
    const page = await (await newDevice()).newPage();
    await page.goto(await servePage(SCRIPT));
    const picture = Buffer.from(await page.evaluate<string>('noise(320, 240)'), 'base64');
    const [video, keyFile] = [webmOf(picture, 320, 240, VIDEO_MB * 1e6), join(newFolder(), 'key')];
    writeFileSync(keyFile, randomBytes(32).toString('base64url'), { mode: 0o600 });
    const cluster = closedLater(await startCluster({ service, replicas: 1, tokenKey: keyFile }));
    const token = await createToken({ keyFile, user: 'ann' });
    const ann = closedLater(await connect(cluster.frontends, { token }));
    const file = await attach(ann, video);
    await uploadFile(ann, video, ...ANN);

    const relay = await relayTo(cluster.frontends[0] ?? '');
    await page.evaluate(`begin('${relay.url}', '${token}')`);
    const session = await page.context().newCDPSession(page);
    let arrived = 0;
    session.on('Network.dataReceived', ({ dataLength }) => (arrived += dataLength));
    await session.send('Network.enable');
    expect(await page.evaluate(`playAndSeek(${JSON.stringify(file)})`)).to.be.above(1);
    report(
      `of ${video.size} bytes, ${arrived} had arrived, and ${relay.down} had left the front end`,
    );
    expect(arrived).to.be.within(1, video.size / 10);
  });
});
