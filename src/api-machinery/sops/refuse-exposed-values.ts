/** Keeps decrypted values out of all objects but Secrets. More people may read the others, and diffs show them. */
import { isMap, isSeq } from "yaml";
import { textOfBytes, UnreadableTextError } from "#lib/text-of-bytes.ts";
import { parseYaml, type YamlDocument } from "../yaml/yaml-document.ts";
import { yamlValue } from "../yaml/yaml-value.ts";
import type { DecryptedFile } from "./decrypt-file.ts";

/** Unless told otherwise, SOPS also encrypts the fields that identify an object. */
const identityField = /^(items\.)?(apiVersion|kind|metadata\.(name|namespace|labels\..*))$/;

/** Throws `UnreadableTextError` if a decrypted manifest has an encrypted value outside a Secret. */
export function refuseExposedValues(file: DecryptedFile): void {
  const objects = parseDocuments(file).flatMap((document) => {
    const { contents } = document.parsed;
    const items = isMap(contents) && String(contents.get("kind")).endsWith("List") && contents.get("items");
    return (isSeq(items) ? items.items : [contents]).flatMap((node) =>
      isMap(node) ? { kind: String(node.get("kind")), line: document.lineOf(node) } : [],
    );
  });
  const secrets = file.secrets === "all" ? objects.map(({ line }) => ({ line, path: [] })) : file.secrets;
  for (const { line, path } of secrets) {
    const kind = objects.findLast((object) => object.line <= line)?.kind;
    if (kind === "Secret" || identityField.test(path.join("."))) continue;
    throw new UnreadableTextError(
      `${path.join(".") || "this object"} is encrypted, but only a Secret can keep it secret: move it to a Secret, or leave it unencrypted`,
      line,
    );
  }
}

/** Parses the file. Errors lose their text if the whole file is secret, because they may quote it. */
function parseDocuments({ bytes, secrets }: DecryptedFile): YamlDocument[] {
  try {
    const documents = parseYaml(textOfBytes(bytes));
    for (const document of documents) yamlValue(document);
    return documents;
  } catch (thrown) {
    if (!(thrown instanceof UnreadableTextError) || secrets !== "all") throw thrown;
    throw new UnreadableTextError("the decrypted file is not valid YAML: correct it with `sops edit`", thrown.line);
  }
}
