/** Builds a kustomization of this computer, for `-k` of `apply`, `diff` and `delete`. */

import { existsSync } from "node:fs";
import { realpath, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, parse, relative, sep } from "node:path";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { FileDecrypter } from "#api-machinery/sops/file-decrypter.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { readAgeKeys } from "#platform/host/age-keys.ts";
import { commandSucceeds, isInstalled, runCommand } from "#platform/host/run-command.ts";
import { SourceError } from "../../leader/ports.ts";
import { openFolder } from "../read-folder.ts";
import { collectKustomizeInput, listInputWarnings } from "./collect-files.ts";
import { isRemote } from "./named-paths.ts";
import { runKustomize } from "./run-kustomize.ts";

/** Returns the objects of the kustomization in `given`. Throws `UsageError`. */
export async function readKustomization(given: string, warn?: (warning: string) => void): Promise<PlainObject[]> {
  const folder = await resolveFolder(given);
  if (!isInstalled("kustomize"))
    throw new UsageError(
      "-k needs the program kustomize: install it with `apt-get install kustomize` (Debian 13 and newer) or from kustomize.io, or use `kubectl kustomize FOLDER | bramble apply -f -`",
    );
  const repository = findRepository(folder);
  const root = repository ?? parse(folder).root;
  const { tree } = openFolder(root, repository === undefined ? "this computer's folders" : "the repository");
  try {
    const start = relative(root, folder).replaceAll(sep, "/") || ".";
    const decrypter = new FileDecrypter(async () => readAgeKeys());
    const input = await collectKustomizeInput(tree, start, decrypter);
    for (const warning of listInputWarnings(input)) warn?.(warning);
    // Root in a container may lack the right to create namespaces.
    const isSandboxed =
      process.getuid?.() === 0 && (await commandSucceeds(runCommand, ["unshare", "--mount", "--net", "true"]));
    const scratch = existsSync("/dev/shm") ? "/dev/shm" : tmpdir();
    const objects = await runKustomize(input, { program: "kustomize", scratch, isSandboxed, decrypter });
    if (objects.length === 0) throw new UsageError(`there is no object in ${given}`);
    return objects.map(({ object }) => object);
  } catch (cause) {
    const isExpected = cause instanceof SourceError || (cause instanceof Error && "syscall" in cause);
    throw isExpected ? new UsageError(messageOf(cause), { cause }) : cause;
  }
}

async function resolveFolder(given: string): Promise<string> {
  if (isRemote(given)) throw new UsageError("-k cannot read URLs: clone the repository, and name its folder");
  const found = await stat(given).catch((cause: unknown) => {
    throw new UsageError(`${given} cannot be read (${messageOf(cause)})`, { cause });
  });
  if (!found.isDirectory()) throw new UsageError(`-k takes the folder of a kustomization: write -k ${dirname(given)}`);
  return realpath(given);
}

function findRepository(folder: string): string | undefined {
  if (existsSync(join(folder, ".git"))) return folder;
  return dirname(folder) === folder ? undefined : findRepository(dirname(folder));
}
