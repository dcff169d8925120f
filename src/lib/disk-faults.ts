/** Adds the remedy to errors of a disk that is read-only, full or failing. */
import { hasErrorCode, messageOf } from "./errors.ts";

/** The known disk errors. LevelDB's errors have no errno code, so they are recognized by their text. */
const faults = [
  {
    code: "EROFS",
    words: "Read-only file system",
    remedy:
      "The disk is mounted read-only, as happens when a card fails: run `bramble doctor` on the board, then mount the disk writable again or replace it",
  },
  {
    code: "ENOSPC",
    words: "No space left on device",
    remedy:
      "The disk is full, or has no free inodes: delete files or unused images on the board (see `df -h` and `df -i`)",
  },
  {
    code: "EDQUOT",
    words: "Disk quota exceeded",
    remedy: "The disk quota is used up: delete files, or raise the quota",
  },
  {
    code: "EIO",
    words: "Input/output error",
    remedy: "The disk fails or does not answer: see `dmesg` on the board, and replace a failing card",
  },
] as const;

/** Returns advice for a disk error; undefined for other errors. */
export function diskRemedy(thrown: unknown): string | undefined {
  const message = messageOf(thrown);
  const isOfLevel = (words: string) => message.includes("IO error: ") && message.endsWith(words);
  return faults.find(({ code, words }) => hasErrorCode(thrown, code) || isOfLevel(words))?.remedy;
}

/** Returns the error's message. For a disk fault, appends the remedy unless the message has it already. */
export function withDiskRemedy(thrown: unknown): string {
  const message = messageOf(thrown);
  const remedy = diskRemedy(thrown);
  return remedy === undefined || message.includes(remedy) ? message : `${message}. ${remedy}`;
}
