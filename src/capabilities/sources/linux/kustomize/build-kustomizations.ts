/** Builds the kustomizations of a source. */

import { posix } from "node:path";
import type { FileDecrypter } from "#api-machinery/sops/file-decrypter.ts";
import { SourceError } from "../../leader/ports.ts";
import type { ParseRequest, SourceItem } from "../source-content.ts";
import { collectKustomizeInput, type KustomizeInput, listInputWarnings } from "./collect-files.ts";
import { runKustomize } from "./run-kustomize.ts";

/**
 * Yields the objects of the kustomizations at `paths`, except those that another one includes and components. Returns
 * the real paths of the files that were used.
 */
export async function* buildKustomizations(
  { tree, kustomize: { program, scratch } }: ParseRequest,
  paths: readonly string[],
  decrypter: FileDecrypter,
): AsyncGenerator<SourceItem, ReadonlySet<string>> {
  const inputs: KustomizeInput[] = [];
  for (const folder of new Set(paths.map(posix.dirname)))
    inputs.push(await collectKustomizeInput(tree, folder, decrypter));
  const ownFile = ({ folder }: KustomizeInput) => posix.join(folder, "kustomization.yaml");
  const isIncluded = (input: KustomizeInput) => inputs.some((each) => each !== input && each.files.has(ownFile(input)));
  const isComponent = (input: KustomizeInput) =>
    /^kind: *["']?Component\b/m.test(new TextDecoder().decode(input.files.get(ownFile(input))));
  const built = inputs.filter((input) => !isIncluded(input) && !isComponent(input));
  for (const input of built) {
    if (program === undefined)
      throw new SourceError(
        "MissingProgram",
        `${input.path} needs the program kustomize, which the leader lacks and could not install. On every voter, run \`apt-get install kustomize\` (Debian 13 and newer), or put the program from kustomize.io into /usr/local/bin. Or commit what \`kubectl kustomize\` prints, instead of the kustomization. To apply the files beside it as they are, add its name to spec.exclude`,
      );
    for (const message of listInputWarnings(input)) yield { type: "warning", message };
    const objects = await runKustomize(input, { program, scratch, decrypter, isSandboxed: process.getuid?.() === 0 });
    for (const found of objects) yield { type: "manifest", found };
  }
  return new Set(built.flatMap(({ used }) => [...used]));
}
