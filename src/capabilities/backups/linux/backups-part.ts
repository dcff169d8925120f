/** Serves the jobs that voters give this board for backups. Their code is loaded with the first one. */

import { streamServersList } from "#agent/agent-services.ts";
import type { StreamServer } from "#agent/streams/stream-servers.ts";
import { volumeAccessService } from "#capabilities/volumes/contract/volume-access.ts";
import { Lazy } from "#lib/lazy.ts";
import { definePart } from "#platform/board/board-part.ts";
import { extensionPart } from "#platform/board/extension-part.ts";
import { savedPathsExtension } from "../board/agent-extension.ts";

export const savedPathsPart = extensionPart("saved-paths", savedPathsExtension);

export const backupsPart = definePart({
  name: "backups",
  needs: { volumes: volumeAccessService },
  gives: { streams: streamServersList },
  start(context) {
    const jobs = new Lazy(async () => (await import("./serve-backup-job.ts")).openBackupJobs(context));
    const backup: StreamServer = async (stream, _, signal) => {
      stream.accept();
      await (await jobs.get())(stream, signal);
    };
    return { streams: { backup }, stop() {} };
  },
});
