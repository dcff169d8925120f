/** Rotates the logs of containers. Left alone, conmon drops the whole file when it is full. */

import { constants } from "node:fs";
import { link, open, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";

/** On a container: the size at which its log is rotated. */
export const logBytesLabel = "bramble.io/log-bytes";
/** conmon's own limit is this many times as high. It bounds the disk's use while the agent is stopped. */
export const conmonLimitFactor = 4;
/** conmon's request to begin a new file. */
const reopenRequest = "2 0 0\n";

export const previousLogFile = (logFile: string) => `${logFile}.1`;

/** Keeps a full log as the previous one, and has conmon begin another. Rejects if the container has ended. */
export async function rotateFullLog(logFile: string, bytesMax: number): Promise<void> {
  if ((await stat(logFile)).size < bytesMax) return;
  await using control = await open(join(dirname(logFile), "ctl"), constants.O_WRONLY | constants.O_NONBLOCK);
  await rm(previousLogFile(logFile), { force: true });
  // conmon renames the new file into place, so with a link the log never lacks a file.
  await link(logFile, previousLogFile(logFile));
  await control.write(reopenRequest);
}
