/** Warns of values in a source's manifests that lack their quotes. A source goes on, because nobody may be watching. */
import type { ManifestFile } from "#api-machinery/manifests/objects-of-file.ts";
import { findUnquotedValues } from "#api-machinery/yaml/unquoted-values.ts";
import { eachYamlDocument } from "#api-machinery/yaml/yaml-document.ts";
import { decodeLeniently, UnreadableTextError } from "#lib/text-of-bytes.ts";

/** Each warning begins with its file and line. */
export function listUnquotedWarnings({ path, bytes }: ManifestFile): readonly string[] {
  const text = decodeLeniently(bytes);
  // This spares most files a second parse.
  if (!/\.ya?ml$/i.test(path) || !/[:-] +[!&]|\S #\S|: +#\S/.test(text)) return [];
  try {
    const found = Array.from(eachYamlDocument(text), (document) => findUnquotedValues(document));
    return found.flat().map(({ line, message }) => `${path}:${line}: ${message}`);
  } catch (thrown) {
    // A kustomization may name any file as data. The reader of a manifest reports its syntax errors.
    if (thrown instanceof UnreadableTextError) return [];
    throw thrown;
  }
}
