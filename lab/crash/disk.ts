/**
 * A model of a file system, which replays recorded operations and then crashes. A sync of a file makes its contents durable,
 * and its first name too, as on ext4, XFS and Btrfs. Every other change of a name needs a sync of its folder.
 */

import { basename, dirname } from 'node:path';
import { assert } from '../../src/base/assert.js';
import { type Random, SeededRandom } from '../../src/base/random.js';
import type { Image } from './image.js';
import type { Operation } from './recording.js';

/** The kinds of crash differ in what they do to all that is not synced. */
export const CRASHES = [
  // Keeps it.
  'kill',
  // Drops it.
  'power cut',
  // Keeps the names, and drops the writes.
  'lost writes',
  // Keeps all but the renames.
  'undone renames',
  // Keeps some sectors, and the earlier changes of each folder.
  'torn writes',
] as const;

export interface Crash {
  readonly kind: (typeof CRASHES)[number];
  readonly seed: number;
}

const SECTOR_BYTES = 512;

type Write = Pick<Operation, 'kind' | 'position' | 'bytes'>;

class File {
  readonly writes: Write[] = [];
  syncedWrites = 0;
  creation: NameChange | null = null;
}

class Folder {
  readonly entries = new Map<string, Inode>();
  /** The changes since the last sync. */
  changes: NameChange[] = [];
}

type Inode = File | Folder;
type Place = readonly [folder: Folder, name: string];

/** Takes effect as a whole, also if it moves a name between two folders. */
interface NameChange {
  readonly inode: Inode;
  readonly from: Place | null;
  readonly to: Place | null;
  isDurable: boolean;
}

export class Disk {
  readonly #root = new Folder();
  readonly #changes: NameChange[] = [];
  readonly #inodes = new Map<number, Inode>();

  /** Begins with these files, all of them durable. */
  constructor(image: Image = new Map()) {
    const files = new Map<Buffer, File>();
    for (const [path, bytes] of image) {
      const inode = bytes === null ? new Folder() : (files.get(bytes) ?? fileWith(bytes));
      if (bytes !== null && inode instanceof File) files.set(bytes, inode);
      this.#changeName(inode, null, path).isDurable = true;
    }
  }

  /** Learns the inodes of a real folder that holds the present files. */
  adopt(inodes: ReadonlyMap<string, number>): void {
    this.#inodes.clear();
    for (const [path, number] of inodes) this.#inodes.set(number, this.#at(path));
  }

  apply(operation: Operation): void {
    const { kind, path, target } = operation;
    if (kind === 'create' || kind === 'mkdir') {
      const inode = kind === 'create' ? new File() : new Folder();
      this.#inodes.set(operation.inode, inode);
      const change = this.#changeName(inode, null, path);
      if (inode instanceof File) inode.creation = change;
    } else if (kind === 'link') this.#changeName(this.#at(path), null, target);
    else if (kind === 'rename') this.#changeName(this.#at(path), path, target);
    else if (kind === 'remove') this.#changeName(this.#at(path), path, null);
    else if (kind === 'write' || kind === 'truncate' || kind === 'sync') {
      const inode = this.#inodes.get(operation.inode);
      assert(inode !== undefined, `the recording lacks the creation of ${path}`);
      if (kind === 'sync') sync(inode);
      else if (inode instanceof File) inode.writes.push(operation);
    }
  }

  imageAfter({ kind, seed }: Crash): Image {
    const random = new SeededRandom(seed);
    const survives = this.#survival(kind, random);
    const listings = new Map<Folder, Map<string, Inode>>();
    const listingOf = (folder: Folder): Map<string, Inode> =>
      listings.get(folder) ?? (listings.set(folder, new Map()), listingOf(folder));
    const folderPlaces = new Map<Inode, Place>();
    for (const change of this.#changes.filter((each) => each.isDurable || survives(each))) {
      const { inode, to } = change;
      // A folder has one name, even if only the later of two renames survives.
      const from = folderPlaces.get(inode) ?? change.from;
      if (from && listingOf(from[0]).get(from[1]) === inode) listingOf(from[0]).delete(from[1]);
      if (to) listingOf(to[0]).set(to[1], inode);
      if (to && inode instanceof Folder) folderPlaces.set(inode, to);
    }
    const [image, contents] = [new Map<string, Buffer | null>(), new Map<File, Buffer>()];
    const list = (folder: Folder, prefix: string): void => {
      for (const [name, inode] of listingOf(folder)) {
        if (inode instanceof File && !contents.has(inode))
          contents.set(inode, contentAfter(inode, kind, random));
        image.set(prefix + name, inode instanceof File ? (contents.get(inode) ?? null) : null);
        if (inode instanceof Folder) list(inode, `${prefix}${name}/`);
      }
    };
    list(this.#root, '');
    return image;
  }

  /** Returns the test of whether an unsynced change of a name survives. Ask in the order of the changes. */
  #survival(kind: Crash['kind'], random: Random): (change: NameChange) => boolean {
    if (kind === 'undone renames') return ({ from, to }) => from === null || to === null;
    if (kind !== 'torn writes') return () => kind !== 'power cut';
    const stopped = new Set<Folder>();
    return (change) => {
      const folders = foldersOf(change);
      if (random.below(4) > 0 && !folders.some((folder) => stopped.has(folder))) return true;
      for (const folder of folders) stopped.add(folder);
      return false;
    };
  }

  #changeName(inode: Inode, fromPath: string | null, toPath: string | null): NameChange {
    const [from = null, to = null] = [fromPath, toPath].map((path) =>
      path === null ? null : this.#placeOf(path),
    );
    const change = { inode, from, to, isDurable: false };
    from?.[0].entries.delete(from[1]);
    to?.[0].entries.set(to[1], inode);
    for (const folder of foldersOf(change)) folder.changes.push(change);
    this.#changes.push(change);
    return change;
  }

  #placeOf(path: string): Place {
    const folder = this.#at(dirname(path));
    assert(folder instanceof Folder, `${path} is not in a folder`);
    return [folder, basename(path)];
  }

  #at(path: string): Inode {
    if (path === '' || path === '.') return this.#root;
    const [folder, name] = this.#placeOf(path);
    const inode = folder.entries.get(name);
    assert(inode !== undefined, `the recording lacks the creation of ${path}`);
    return inode;
  }
}

const foldersOf = ({ from, to }: NameChange): Folder[] =>
  [from, to].flatMap((place) => (place === null ? [] : [place[0]]));

function fileWith(bytes: Buffer): File {
  const file = new File();
  file.syncedWrites = file.writes.push({ kind: 'write', position: 0, bytes });
  return file;
}

function sync(inode: Inode): void {
  if (inode instanceof Folder) {
    for (const change of inode.changes.splice(0)) change.isDurable = true;
    return;
  }
  inode.syncedWrites = inode.writes.length;
  if (inode.creation !== null) inode.creation.isDurable = true;
}

function contentAfter({ writes, syncedWrites }: File, kind: Crash['kind'], random: Random): Buffer {
  if (kind === 'kill' || kind === 'undone renames') return contentOf(writes);
  const synced = contentOf(writes.slice(0, syncedWrites));
  if (kind !== 'torn writes' || syncedWrites === writes.length) return synced;
  const latest = contentOf(writes);
  const [shorter, longer] = [
    Math.min(synced.length, latest.length),
    Math.max(synced.length, latest.length),
  ];
  const torn = Buffer.alloc(
    random.below(2) === 0 ? latest.length : shorter + random.below(longer - shorter + 1),
  );
  synced.copy(torn);
  for (let at = 0; at < Math.min(torn.length, latest.length); at += SECTOR_BYTES)
    if (random.below(2) === 0) latest.copy(torn, at, at, at + SECTOR_BYTES);
  return torn;
}

function contentOf(writes: readonly Write[]): Buffer {
  const endOf = ({ position, bytes }: Write): number => position + bytes.length;
  const content = Buffer.alloc(writes.reduce((most, write) => Math.max(most, endOf(write)), 0));
  let length = 0;
  for (const write of writes) {
    if (write.kind === 'truncate') content.fill(0, (length = write.position));
    else length = Math.max(length, write.position + write.bytes.copy(content, write.position));
  }
  return content.subarray(0, length);
}
