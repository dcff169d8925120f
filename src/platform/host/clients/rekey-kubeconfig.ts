/** Saves the credentials of a rekey for the user who asked for it. */

import { realpath, rm } from "node:fs/promises";
import { base64OfText } from "#api/meta/base64.ts";
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import type { KubeconfigTarget } from "#cli/rekey-command.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import type { RekeyAnswer } from "#protocol/rekey-exchange.ts";
import { writeDurably } from "../write-durably.ts";
import { loadKubeconfigFiles } from "./administrator.ts";
import { writeKubeconfig } from "./kubeconfig.ts";
import { readKubeconfigs, votersOfKubeconfig } from "./read-kubeconfig.ts";

const parts = ["caPem", "certificatePem", "keyPem"] as const;

/**
 * Chooses the file for the new credentials. A kubeconfig with an inline CA, certificate and key is updated in place;
 * otherwise a new file is written beside it. Throws `UsageError` if the directory is not writable.
 */
export async function openKubeconfigTarget(files: AdministratorFiles): Promise<KubeconfigTarget> {
  const loaded = await loadKubeconfigFiles(files);
  const user = readKubeconfigs(loaded, files.context);
  const present = (part: (typeof parts)[number]) => base64OfText(user[part] ?? "");
  const own = loaded.find(({ text }) => parts.every((part) => present(part) !== "" && text.includes(present(part))));
  const path = own === undefined ? `${loaded[0]?.path}.${user.fleet}` : await realpath(own.path);
  await requireWritable(path);
  // Keep only this fleet's servers, because the files may also name the voters of other fleets.
  const servers = [user.server, ...user.otherServers];
  const named = loaded
    .flatMap((file) => votersOfKubeconfig(file.text, file.path))
    .filter(({ server }) => servers.includes(server));
  const voters = named.filter((voter) => voter === named.find(({ node }) => node === voter.node));
  const render = (answer: RekeyAnswer) =>
    own === undefined
      ? writeKubeconfig({ fleet: user.fleet, server: user.server, voters, ...answer })
      : parts.reduce((text, part) => text.replaceAll(present(part), base64OfText(answer[part])), own.text);
  return {
    path,
    isNewFile: own === undefined,
    files: { dataDir: files.dataDir, kubeconfig: path, ...(own && files.context && { context: files.context }) },
    save: (answer) => writeDurably(path, render(answer)),
  };
}

async function requireWritable(path: string): Promise<void> {
  const trial = `${path}.trial`;
  try {
    await writeDurably(trial, "\n");
    await rm(trial);
  } catch (cause) {
    throw new UsageError(
      `the new kubeconfig could not be saved as ${path} (${messageOf(cause)}): copy the present one to a directory that you can write to, and give it with --kubeconfig`,
      { cause },
    );
  }
}
