/** Distinguishes Compose files from manifests without loading the converter. */
import { decodeLeniently } from "#lib/text-of-bytes.ts";

/** The default file names, in the order in which Docker Compose tries them. */
export const composeFileNames = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

/** The kinds of objects that a project may have, except its Namespace. */
export const projectKinds: readonly string[] = [
  ...["Service", "ConfigMap", "Secret", "PersistentVolumeClaim", "Deployment", "DaemonSet"],
  ...["Ingress", "NetworkPolicy", "Job", "Device", "Project"],
];

/** Whether the file has `apiVersion` and `kind` among its top-level keys. */
export function hasManifestKeys(bytes: Uint8Array): boolean {
  const text = decodeLeniently(bytes);
  const start = /^(---)?\s*\{/.test(text) ? "(?:^|[{,]) *" : "^";
  return ["apiVersion", "kind"].every((key) => new RegExp(`${start}["']?${key}["']? *:`, "m").test(text));
}

/** Detects a Compose file by its name or top-level keys. Version 1 files match too, to get a specific error. */
export function isComposeFile(path: string, bytes: Uint8Array): boolean {
  if (hasManifestKeys(bytes)) return false;
  const text = decodeLeniently(bytes);
  if (/(^|[/._-])compose([._-][^/]{0,100})?\.ya?ml$/i.test(path)) return true;
  if (/^["']?(services|include)["']? *:/m.test(text)) return true;
  if (/\b(apiVersion|kind|metadata)\b/.test(text)) return false;
  return /^[ {]*["']?services["']? *:|^[\w.-]+: *\r?\n {1,4}(image|build):/m.test(text);
}
