/** Reads the documents of a manifest, in the encodings and formats that kubectl and editors use. */
import type { Manifest } from "#agent/ports/manifests.ts";
import { parseYaml } from "#api-machinery/yaml/yaml-document.ts";
import { yamlValue } from "#api-machinery/yaml/yaml-value.ts";
import { messageOf } from "#lib/errors.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";

export function readManifest(name: string, bytes: Uint8Array): Manifest {
  // A file is empty while it is being rewritten, and often after a power cut. That must not stop its pods.
  if (bytes.length === 0) return { name, problem: "it is empty" };
  try {
    return { name, documents: parseYaml(textOfBytes(bytes)).map(yamlValue) };
  } catch (thrown) {
    return { name, problem: messageOf(thrown) };
  }
}
