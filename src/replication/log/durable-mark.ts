/**
 * Stores, outside the log, the sequence number of a record that is known to be durable. Every other record is proven by
 * its successor; the last one has none. With the mark, damage at the end of the log is told from a write that was cut
 * short.
 *
 * The file has two slots in different pages, written in turn: magic, sequence number (64 bits), checksum. An unreadable
 * slot counts as empty.
 */
import type { Disk, DiskFile } from "./disk.ts";

const fileName = "durable.mark";
const slotSpacing = 4096;
const slotBytes = 16;
const slots = 2;
const magic = 0x4b524d42;

export class DurableMark {
  readonly #disk: Disk;
  #sequence: number;
  #exists: boolean;
  #file: DiskFile | undefined;
  #nextSlot: number;

  private constructor(disk: Disk, sequence: number, exists: boolean, nextSlot: number) {
    this.#disk = disk;
    this.#sequence = sequence;
    this.#exists = exists;
    this.#nextSlot = nextSlot;
  }

  static async open(disk: Disk): Promise<DurableMark> {
    const names = await disk.list();
    if (!names.includes(fileName)) return new DurableMark(disk, 0, false, 0);
    const file = Buffer.from(await disk.read(fileName));
    if (file.byteLength < slots * slotSpacing) {
      // The file is too short, because a crash interrupted its creation.
      await disk.remove(fileName);
      return new DurableMark(disk, 0, false, 0);
    }
    const first = readSlot(file, 0, disk);
    const second = readSlot(file, slotSpacing, disk);
    return new DurableMark(disk, Math.max(first, second), true, first > second ? 1 : 0);
  }

  /** The sequence number up to which all log records are known to be on disk. */
  get sequence(): number {
    return this.#sequence;
  }

  /** Stores the sequence number durably. Calls must not overlap. */
  async write(sequence: number): Promise<void> {
    if (!this.#exists) await this.#disk.create(fileName, slots * slotSpacing);
    this.#exists = true;
    this.#file ??= await this.#disk.open(fileName);
    const slot = this.#nextSlot;
    this.#nextSlot = (slot + 1) % slots;
    await this.#file.write(slot * slotSpacing, encodeSlot(sequence, this.#disk));
    this.#sequence = sequence;
  }

  async close(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
  }
}

function encodeSlot(sequence: number, disk: Disk): Buffer {
  const slot = Buffer.alloc(slotBytes);
  slot.writeUInt32LE(magic, 0);
  slot.writeBigUInt64LE(BigInt(sequence), 4);
  slot.writeUInt32LE(disk.checksum(slot.subarray(0, slotBytes - 4)), slotBytes - 4);
  return slot;
}

/** Reads the sequence number from one slot of the file; 0 if the slot is empty or damaged. */
function readSlot(file: Buffer, at: number, disk: Disk): number {
  const slot = file.subarray(at, at + slotBytes);
  const isWhole =
    slot.readUInt32LE(0) === magic &&
    slot.readUInt32LE(slotBytes - 4) === disk.checksum(slot.subarray(0, slotBytes - 4));
  return isWhole ? Number(slot.readBigUInt64LE(4)) : 0;
}
