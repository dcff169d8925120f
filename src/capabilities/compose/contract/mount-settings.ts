/** Owners, modes and options of a pod's volumes, which Kubernetes has no fields for. */
import { z } from "zod";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { fileAccessKey, tmpfsOptionsKey } from "./annotations.ts";

const owner = z.string().regex(/^\d{1,10}:\d{1,10}$/);

const fileAccessSchema = z.strictObject({
  /** The owner of all files and of the listed folders, as `UID:GID`. */
  owner,
  /** The paths that have another owner. */
  owners: z.record(z.string(), owner).optional(),
  /** The octal modes of folders, by path; `.` is the volume itself. The modes of files are in the volume's `items`. */
  folders: z.record(z.string(), z.string().regex(/^[0-7]{1,3}$/)).optional(),
});

export type FileAccess = z.infer<typeof fileAccessSchema>;

export const fileAccessAnnotation = defineJsonAnnotation(fileAccessKey, z.record(z.string(), fileAccessSchema));

/** A file that is too large for one ConfigMap is sent in parts, such as `model.bin.bramble-part-0`. */
export const filePartSuffix = ".bramble-part-";

export const tmpfsOptionPattern =
  /^(rw|(no)?exec|nosuid|nodev|(no|rel|strict|nodir)atime|a?sync|mode=0?[0-7]{1,4}|[ug]id=\d{1,10}|(size|nr_inodes|nr_blocks)=\d{1,15}[kmgKMG%]?)$/;

export const tmpfsOptionsAnnotation = defineJsonAnnotation(
  tmpfsOptionsKey,
  z.record(z.string(), z.array(z.string().regex(tmpfsOptionPattern))),
);
