/** Opens a repository of backups on this machine, without a fleet. */

import * as fs from "node:fs";
import { messageOf, UsageError } from "#lib/errors.ts";
import { readUserFile } from "#lib/read-user-file.ts";
import type { RepositoryOptions } from "../cli/backup-actions.ts";
import { type ListedBackups, parseBackups } from "../contract/backup-catalogue.ts";
import { type CredentialKey, readCredentials } from "../contract/backup-credentials.ts";
import { listSnapshots } from "./restic/repository-work.ts";
import { Restic } from "./restic/restic.ts";

const variables: Partial<Record<CredentialKey, string>> = {
  password: "RESTIC_PASSWORD",
  "access-key-id": "AWS_ACCESS_KEY_ID",
  "secret-access-key": "AWS_SECRET_ACCESS_KEY",
  region: "AWS_DEFAULT_REGION",
};

/** Opens a repository with credentials from files and the environment. Throws `UsageError` and `BackupError`. */
export async function openRepository(options: RepositoryOptions, signal: AbortSignal): Promise<Restic> {
  const { repository: address, passwordFile, sshKey, knownHosts, caFile } = options;
  const files: Partial<Record<CredentialKey, { flag: string; bytes: Uint8Array | undefined }>> = {
    password: await readCredentialFile("--password-file", passwordFile),
    "ssh-privatekey": await readCredentialFile("--ssh-key", sshKey),
    known_hosts: await readCredentialFile("--known-hosts", knownHosts),
    "ca.crt": await readCredentialFile("--ca-file", caFile),
  };
  const credentials = readCredentials(
    address,
    (key) => files[key]?.bytes ?? Buffer.from(process.env[variables[key] ?? ""] ?? ""),
    (key) => files[key]?.flag ?? `the variable ${variables[key]}`,
  );
  return Restic.open({ address, place: address, allowSystemDisk: true, credentials }, "command", signal);
}

export async function listRepository(options: RepositoryOptions, signal: AbortSignal): Promise<ListedBackups> {
  await using restic = await openRepository(options, signal);
  const { snapshots, unreadable } = await listSnapshots(restic);
  return { backups: parseBackups(snapshots), unreadable };
}

async function readCredentialFile(flag: string, path: string | undefined) {
  try {
    return { flag, bytes: path === undefined ? undefined : readUserFile(fs, path) };
  } catch (cause) {
    throw new UsageError(`${flag} cannot be read (${messageOf(cause)})`, { cause });
  }
}
