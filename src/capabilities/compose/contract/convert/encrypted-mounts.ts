/** Finds encrypted files in a path that a pod would mount in place, where it would see their ciphertext. */
import { isSopsFile } from "#api-machinery/sops/is-sops-file.ts";
import { fileBytesMax } from "../load/read-file.ts";
import type { ProjectFiles } from "../project-files.ts";
import type { Value } from "../value.ts";
import type { Conversion } from "./conversion.ts";

/** The search ends after this many files and folders, because a folder of data may have millions. */
const entriesMax = 500;

/** Whether the path must be sent in a Secret. A folder that the service writes to stays in place, with a note. */
export function needsDecryptedCopy(source: string, mount: Value, conversion: Conversion): boolean {
  const { reader } = conversion.project;
  const encrypted = findEncryptedFile(reader.files, source);
  if (encrypted === undefined) return false;
  if (encrypted === source || mount.get("read_only")?.asBoolean()) return true;
  conversion.note(
    mount,
    `${reader.shown(encrypted)} stays encrypted for the service, because its folder is mounted in place: add :ro, or also mount the file by itself`,
  );
  return false;
}

function findEncryptedFile(files: ProjectFiles, source: string): string | undefined {
  const paths = [source];
  let bytesLeft = fileBytesMax;
  for (const path of paths) {
    try {
      const { type, size = 0 } = files.stat(path) ?? {};
      const names = type === "folder" ? files.list(path).slice(0, entriesMax - paths.length) : [];
      paths.push(...names.map((name) => `${path}/${name}`));
      if (type !== "file" || size > bytesLeft) continue;
      bytesLeft -= size;
      if (isSopsFile(files.read(path))) return path;
    } catch {
      // A service's own data often belongs to another user, and is then not a file from git.
    }
  }
  return undefined;
}
