/** Fills in the form from an application's files. */

import { toKubernetesName } from "#capabilities/compose/contract/convert/conversion.ts";
import { FileReader } from "#capabilities/compose/contract/load/read-file.ts";
import { parseEnvFile } from "#capabilities/compose/contract/load/variables.ts";
import { ComposeError, Notes } from "#capabilities/compose/contract/notes.ts";
import { filesInMemory } from "#capabilities/compose/contract/project-files.ts";
import { type ApplicationFiles, asKeys, asList, parseKeys, readLiteral, secretsFile } from "./compose-data.ts";
import type { ImageForm, VariableRow } from "./image-form.ts";
import { readService } from "./read-service.ts";

/** Returns undefined unless the file has a single service, with a plain image, and stands alone. */
export function readCompose({ compose, secrets }: ApplicationFiles, namespace: string): ImageForm | undefined {
  const file = asKeys(parseKeys(compose));
  const [only, second] = Object.entries(asKeys(file["services"]));
  if (only === undefined || second !== undefined || "include" in file) return undefined;
  const [name] = only;
  const service = asKeys(only[1]);
  if (toKubernetesName(name) !== name || readLiteral(service["image"]) === undefined) return undefined;
  if (["extends", "build", "profiles"].some((key) => key in service)) return undefined;
  const envFiles = asList(service["env_file"]);
  const hidden = envFiles.includes(secretsFile) ? readSecretVariables(secrets) : [];
  if (hidden === undefined) return undefined;
  const others = envFiles.filter((each) => each !== secretsFile);
  const form = readService(name, { ...service, env_file: others }, asKeys(file["volumes"]));
  // Without its port on the network, Docker takes any free one. The form would choose a fixed one.
  if (form.reach === "lan" && form.ports.some(({ lanPort }) => lanPort === "")) return undefined;
  return { ...form, namespace, variables: [...form.variables, ...hidden] };
}

/** Returns undefined if the file is encrypted or broken, or has variables from elsewhere. */
function readSecretVariables(text: string): readonly VariableRow[] | undefined {
  const path = `/${secretsFile}`;
  const notes = new Notes();
  const reader = new FileReader(filesInMemory(new Map([[path, new TextEncoder().encode(text)]])), notes, String, {});
  let isComplete = true;
  const lookOutside = (): undefined => {
    isComplete = false;
  };
  try {
    const variables = parseEnvFile({ path, from: { file: secretsFile, line: 1 } }, lookOutside, reader);
    return isComplete
      ? Array.from(variables, ([name, { text }]) => ({ name, value: text, isSecret: true }))
      : undefined;
  } catch (error) {
    if (error instanceof ComposeError) return undefined;
    throw error;
  }
}
