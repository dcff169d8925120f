/** Makes file systems on empty disks, and on no others. */
import { type FileHandle, open } from "node:fs/promises";
import { OperationalError } from "#lib/errors.ts";
import { CommandError, runCommand, runLongCommand } from "../run-command.ts";

/** Formats the device if it is empty. A device with a file system, partitions or other data stays unchanged. */
export async function ensureFileSystem(device: string, type: string): Promise<void> {
  if (!(await isEmptyDevice(device))) return;
  if (!/^[a-z0-9]+$/.test(type))
    throw new OperationalError(`${JSON.stringify(type)} is not a valid file system type: use ext4`);
  // Without `-F`, mke2fs asks whether it may use a whole disk.
  const options = /^ext[234]$/.test(type) ? ["-F", "-m0"] : [];
  // mkfs may take long: on a large disk it writes a gigabyte.
  await runLongCommand([`mkfs.${type}`, ...options, device]);
}

/**
 * Whether a file system may be made on the device. Rejects if it cannot be read, or has data without a file system, such as
 * an encrypted disk or a database.
 */
async function isEmptyDevice(device: string): Promise<boolean> {
  if (!(await hasNoKnownData(device))) return false;
  // blkid also finds nothing on an unreadable disk, so read both ends first. They stay cached while the device is open.
  const opened = await open(device);
  try {
    const size = Number(await runCommand(["blockdev", "--getsize64", device]));
    const begin = await readDevice(opened, 0, Math.min(edgeBytes, size));
    await readDevice(opened, Math.max(0, size - edgeBytes), Math.min(edgeBytes, size));
    if (!(await hasNoKnownData(device))) return false;
    // Erased flash memory may read as 0xff.
    if (begin.every((byte) => byte === 0) || begin.every((byte) => byte === 0xff)) return true;
  } finally {
    await opened.close();
  }
  throw new OperationalError(`${device} has data, but no file system: to use it anyway, run mkfs.ext4 ${device}`);
}

/** The size of the areas at both ends of a device that hold file system, partition table and RAID signatures. */
const edgeBytes = 1 << 20;

async function readDevice(device: FileHandle, at: number, length: number): Promise<Buffer> {
  const bytes = Buffer.alloc(length);
  for (let done = 0; done < length;) {
    const { bytesRead } = await device.read(bytes, done, length - done, at + done);
    if (bytesRead === 0)
      throw new OperationalError("the disk is smaller than the size that it reports: use another one");
    done += bytesRead;
  }
  return bytes;
}

/** Whether blkid(8) finds no file system, partition table or other known signature. */
async function hasNoKnownData(device: string): Promise<boolean> {
  try {
    await runCommand(["blkid", "--probe", device]);
    return false;
  } catch (thrown) {
    const isNothing = thrown instanceof CommandError && thrown.status === 2 && thrown.stderr === "";
    if (!isNothing) throw thrown;
    return true;
  }
}
