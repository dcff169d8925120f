/** Reads the Secrets that a source needs to turn its files into objects. Admission has checked its author's rights. */
import type { Secret } from "#api/kinds/secret.ts";
import { textOfBytes, UnreadableTextError } from "#lib/text-of-bytes.ts";
import type { ManifestSource } from "../contract/manifest-source.ts";
import { SourceError, type SourceSecrets } from "./ports.ts";

/** Throws `SourceError`. `getSecret` finds a Secret in the source's namespace. */
export async function readSourceSecrets(
  { decryption, variablesFrom = [] }: ManifestSource["spec"],
  getSecret: (name: string) => Promise<Secret>,
): Promise<SourceSecrets> {
  const variables: SourceSecrets["variables"][number][] = [];
  for (const { secretName, path = "." } of variablesFrom) {
    const secret = await getSecret(secretName);
    variables.push({ path, values: decodeValues(secret, () => true), uid: secret.metadata.uid });
  }
  if (decryption === undefined) return { variables };
  const { secretName } = decryption;
  const keys = decodeValues(await getSecret(secretName), (key) => key.endsWith(".agekey"));
  return { variables, ageKeys: { secretName, texts: keys.map(([, text]) => text) } };
}

function decodeValues({ metadata, data = {} }: Secret, isWanted: (key: string) => boolean): [string, string][] {
  return Object.entries(data)
    .filter(([key]) => isWanted(key))
    .map(([key, value]) => {
      try {
        return [key, textOfBytes(Uint8Array.fromBase64(value))];
      } catch (thrown) {
        if (!(thrown instanceof UnreadableTextError)) throw thrown;
        throw new SourceError("InvalidManifest", `${key} in the Secret ${metadata.name} is not text: save it as UTF-8`);
      }
    });
}
