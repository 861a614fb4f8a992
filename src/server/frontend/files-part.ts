/** What a front end's driver knows of files. The work is in `server/files`, which only a service with a file column starts. */

import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { LinkId, Links } from '../../platform/runtime/links.js';
import type { ClientUpdate, MessageOf } from '../../wire/messages.js';
import type { FileReply } from '../../wire/messages/files.js';
import type { ClientAnswer, Sender } from './admission.js';
import type { LocalClients } from './local-clients.js';

export interface FilesHost {
  readonly scheduler: Scheduler;
  readonly links: Links;
  readonly here: Pick<LocalClients, 'ask'>;
  /** Returns the replicas that may be asked for a file, best first. */
  readonly replicasFor: (id: string) => readonly LinkId[];
  /** Returns each member's last known zone, or null. */
  readonly zones: () => readonly (string | null)[];
  /** Returns the latest version of the service at this front end and the members. */
  readonly latestVersion: () => number;
  /** Whether some of the replicas that this front end asks run a later version than others. */
  readonly asksSeveralVersions: () => boolean;
}

export interface FilesPart {
  /** Rejects with HearsayError. */
  answer(request: MessageOf<'client-file' | 'stored-file'>, sender: Sender): Promise<FileReply>;
  readonly updates: {
    onUpdate(client: LinkId, request: ClientUpdate, sender: Sender, isForced: boolean): void;
    /** Calls `send` once the bytes of moved files are sure to follow their rows. */
    onAnswer(client: LinkId, answer: ClientAnswer, send: () => void): void;
    onClientGone(client: LinkId): void;
    close(): void;
  };
  readonly holders: {
    onReply(link: LinkId, reply: MessageOf<'file-reply' | 'file-error'>): void;
    onLinkDown(link: LinkId): void;
  };
}
