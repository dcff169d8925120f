import type { Volume } from "#api/kinds/volume.ts";
import { messageOf } from "#lib/errors.ts";
import type { Mounts } from "../ports/files.ts";
import { failedMountError } from "./volume-files.ts";

/** Mounts a directory of an NFS server at `place`, and returns `place`. */
export async function mountNfsVolume(
  { server, path, readOnly }: NonNullable<Volume["nfs"]>,
  options: readonly string[],
  place: string,
  mounts: Mounts,
): Promise<string> {
  try {
    await mounts.mountNfs(place, { server, path, options: [...(readOnly === true ? ["ro"] : []), ...options] });
  } catch (thrown) {
    throw failedMountError(messageOf(thrown), thrown);
  }
  return place;
}
