/** The file system of a replica's data directory. */

export interface DiskSpace {
  readonly freeBytes: number;
  readonly sizeBytes: number;
  /** The size of the replica's snapshot files, which later snapshots replace. */
  readonly snapshotBytes: number;
}
