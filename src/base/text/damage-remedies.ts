/** What an operator can do about a replica that exits because its files are damaged. */

/** Works if no other member exists. */
export const RESTORE_BACKUP =
  'move its --data folder away and restore a backup ("hearsay help restore"), which loses the later updates';

/** Works for any damage. */
export const REPLACE_REPLICA =
  "move this replica's directory away and restart it with --replace and --join, which loses the updates that only it holds; " +
  `if it is the only member, ${RESTORE_BACKUP}`;

/** Works if the replica can still read its journal. */
export const REJOIN_CLUSTER = `restart this replica with --join while another member runs, so that it rejoins with its updates; otherwise ${REPLACE_REPLICA}`;
