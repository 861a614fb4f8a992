import type { Commands } from '../command.js';

/** The commands of the product, in the order of `hearsay help`. */
export const COMMANDS: Commands = {
  up: async () => (await import('./up.js')).upCommand,
  serve: async () => (await import('./serve.js')).serveCommand,
  replica: async () => (await import('./replica.js')).replicaCommand,
  frontend: async () => (await import('./frontend.js')).frontendCommand,
  client: async () => (await import('./client.js')).clientCommand,
  query: async () => (await import('./operation.js')).queryCommand,
  update: async () => (await import('./operation.js')).updateCommand,
  status: async () => (await import('./status.js')).statusCommand,
  retire: async () => (await import('./retire.js')).retireCommand,
  rebuild: async () => (await import('./rebuild.js')).rebuildCommand,
  recover: async () => (await import('./recover.js')).recoverCommand,
  failed: async () => (await import('./failed.js')).failedCommand,
  changes: async () => (await import('./changes.js')).changesCommand,
  log: async () => (await import('./log.js')).logCommand,
  trace: async () => (await import('./trace.js')).traceCommand,
  import: async () => (await import('./import.js')).importCommand,
  backup: async () => (await import('./backup.js')).backupCommand,
  restore: async () => (await import('./restore.js')).restoreCommand,
  export: async () => (await import('./export.js')).exportCommand,
  verify: async () => (await import('./verify.js')).verifyCommand,
  new: async () => (await import('./new.js')).newCommand,
  key: async () => (await import('./key.js')).keyCommand,
  token: async () => (await import('./token.js')).tokenCommand,
  completion: async () => (await import('./completion.js')).completionCommand,
};
