/** Where an image's partitions lie: arithmetic, and the words for `sfdisk`. Pure. */
import { hasSlots, type Recipe } from "./recipe.ts";

export const mibBytes = 1024 * 1024;
const sectorBytes = 512;
/** Erase blocks of SD cards are 4 MiB or a part of it: a partition that begins within one is written twice as often. */
const alignmentMib = 4;
/** The second table of GPT, at the disk's end. */
const backupTableMib = 1;

/**
 * Where a card with two slots has the copies of its boot counter, outside all partitions and each in an erase block of its own.
 * `boot.cmd` and the script `slots` have the same numbers.
 */
export const counterOffsetsBytes = [4 * mibBytes, 8 * mibBytes] as const;

export interface Partition {
  /** `root` is slot A, and `spare` is slot B, which is empty until the first upgrade. */
  readonly role: "boot" | "root" | "spare" | "data";
  readonly offsetBytes: number;
  readonly sizeBytes: number;
}

export interface Layout {
  readonly imageBytes: number;
  readonly partitions: readonly [boot: Partition, root: Partition, ...Partition[]];
}

/** The data partition is the last one, so that it can grow. */
export function layoutOf(recipe: Pick<Recipe, "boot" | "partitions">): Layout {
  const { table, bootMib, rootMib, dataMib } = recipe.partitions;
  let nextMib = alignmentMib + (hasSlots(recipe) ? counterOffsetsBytes[1] / mibBytes : 0);
  const place = (role: Partition["role"], sizeMib: number): Partition => {
    const partition = { role, offsetBytes: nextMib * mibBytes, sizeBytes: sizeMib * mibBytes };
    nextMib = alignedUp(nextMib + sizeMib);
    return partition;
  };
  const boot = place("boot", bootMib);
  const root = place("root", rootMib);
  const spare = hasSlots(recipe) ? [place("spare", rootMib)] : [];
  const data = place("data", dataMib);
  const imageBytes = data.offsetBytes + data.sizeBytes + (table === "gpt" ? backupTableMib * mibBytes : 0);
  return { imageBytes, partitions: [boot, root, ...spare, data] };
}

/** EFI's own types, so that firmware finds the loader; and Linux. */
const types = {
  dos: { uefi: "ef", fat: "c", linux: "83" },
  gpt: {
    uefi: "C12A7328-F81F-11D2-BA4B-00A0C93EC93B",
    fat: "EBD0A0A2-B9E5-4433-87C0-68B6B72699C7",
    linux: "0FC63DAF-8483-4772-8E79-3D69D8477DE4",
  },
} as const;

/** What `sfdisk` reads. */
export function partitionTable({ partitions: { table }, boot }: Recipe, layout: Layout): string {
  const lines = layout.partitions.map(({ role, offsetBytes, sizeBytes }) => {
    const type = types[table][role !== "boot" ? "linux" : boot.method === "uefi" ? "uefi" : "fat"];
    const fields = [`start=${offsetBytes / sectorBytes}`, `size=${sizeBytes / sectorBytes}`, `type=${type}`];
    if (table === "gpt") fields.push(`name=bramble-${role}`);
    else if (role === "boot") fields.push("bootable");
    return fields.join(", ");
  });
  return [`label: ${table}`, "unit: sectors", "", ...lines, ""].join("\n");
}

function alignedUp(sizeMib: number): number {
  return Math.ceil(sizeMib / alignmentMib) * alignmentMib;
}
