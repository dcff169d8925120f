/** The disk, the network and the chance that a forwarder uses. The simulation replaces them. */
import { readFile, statfs } from "node:fs/promises";
import type { Random } from "#lib/random.ts";
import { FileDisk } from "#platform/disk/file-disk.ts";
import { systemRandom } from "#platform/host/system-clock.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import type { Disk } from "#replication/log/disk.ts";
import { openStream } from "./destination/open-stream.ts";

export interface ForwarderPorts {
  /** Creates the directory if it is missing. */
  openDisk(directory: string): Promise<Disk>;
  /** Returns the size of the file system. */
  measureDiskBytes(directory: string): Promise<number>;
  /** These two are for the small files beside the queues. */
  readText(path: string): Promise<string>;
  writeText(path: string, text: string): Promise<void>;
  readonly openStream: typeof openStream;
  readonly random: Random;
}

export const systemPorts: ForwarderPorts = {
  openDisk: (directory) => FileDisk.open(directory),
  async measureDiskBytes(directory) {
    const { blocks, bsize } = await statfs(directory);
    return blocks * bsize;
  },
  readText: (path) => readFile(path, "utf8"),
  writeText: writeDurably,
  openStream,
  random: systemRandom,
};
