/** The file beside a volume's directory. It records that the directory has existed, and which volume owns it. */
import { readFile } from "node:fs/promises";
import { z } from "zod";
import { siblingPath } from "#agent/volumes/make-path.ts";
import { hasErrorCode } from "#lib/errors.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import { volumeOriginSchema } from "../contract/volume-origin.ts";

export const markerPrefix = ".marker-";

const markerSchema = z.object({
  /** The uid of the PersistentVolume. */
  uid: z.string(),
  origin: volumeOriginSchema.optional(),
  /**
   * The last request to fill the volume from another directory. It is recorded before that directory is renamed, so the
   * request is complete only if the volume's directory has this inode.
   */
  begun: z.object({ id: z.string(), inode: z.string() }).optional(),
});
export type VolumeMarker = z.infer<typeof markerSchema>;

export async function readMarker(directory: string): Promise<VolumeMarker | "absent" | "unreadable"> {
  try {
    return (
      markerSchema.safeParse(parseJsonOrUndefined(await readFile(siblingPath(directory, markerPrefix), "utf8"))).data ??
      "unreadable"
    );
  } catch (thrown) {
    return hasErrorCode(thrown, "ENOENT") ? "absent" : "unreadable";
  }
}

export async function readValidMarker(directory: string): Promise<VolumeMarker | undefined> {
  const marker = await readMarker(directory);
  return typeof marker === "string" ? undefined : marker;
}
