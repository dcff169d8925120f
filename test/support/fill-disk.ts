import { appendFileSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const mebibyte = 1024 * 1024;

/** As others fill a disk: until `leftBytes` are left, or no space at all. Returns the file that fills it. */
export function fillDisk(directory: string, leftBytes = 0): string {
  const filler = join(directory, "filler");
  const { bavail, bsize } = statfsSync(directory);
  if (leftBytes > 0) {
    writeFileSync(filler, Buffer.alloc(bavail * bsize - leftBytes, 1));
    return filler;
  }
  for (let size = mebibyte; size >= 4096; size /= 2) {
    try {
      for (;;) appendFileSync(filler, Buffer.alloc(size, 1));
    } catch (error) {
      if (!(error instanceof Error && "code" in error && error.code === "ENOSPC")) throw error;
    }
  }
  return filler;
}
