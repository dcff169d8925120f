/** Reads the logins that `docker login` and `podman login` have stored for this user. No error shows their content. */
import * as fs from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { z } from "zod";
import { hasErrorCode, UsageError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { readUserFile } from "#lib/read-user-file.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { runCommand } from "#platform/host/run-command.ts";
import type { RegistryLogin } from "../cli/store-login.ts";

const loginFileSchema = z.object({
  auths: z
    .record(z.string(), z.object({ auth: z.string().optional(), identitytoken: z.string().optional() }))
    .nullish(),
  credsStore: z.string().optional(),
  credHelpers: z.record(z.string(), z.string()).nullish(),
});
const helperAnswerSchema = z.object({ Username: z.string(), Secret: z.string() });

/** The user's login for one server, which has not been read yet. */
export interface LoginEntry {
  /** The key in the file: `ghcr.io`, `quay.io/team` or `https://index.docker.io/v1/`. */
  readonly server: string;
  /** The name of the credential helper that has the password. */
  readonly helper: string | undefined;
  readonly auth: string | undefined;
  readonly isToken: boolean;
}

/** Returns the host of a server's key, as it is written in the names of images. */
function toRegistryHost(server: string): string {
  const [host = ""] = server
    .toLowerCase()
    .replace(/^https?:\/\//, "")
    .split("/");
  return host.replace(/^(index|registry-1)\.docker\.io$/, "docker.io");
}

/** Lists the entries for `registry` of the first file that has any. Starts no credential helper. */
export function findLoginEntries(registry: string, onUnreadable: (path: string) => void): readonly LoginEntry[] {
  for (const path of listLoginFiles()) {
    const entries = readEntries(path, onUnreadable).filter(({ server }) => toRegistryHost(server) === registry);
    if (entries.length > 0) return entries;
  }
  return [];
}

/** Reads the login for a registry that the user has named. Throws `UsageError`. */
export async function requireLogin(server: string): Promise<RegistryLogin> {
  const registry = toRegistryHost(server);
  const damaged: string[] = [];
  const entries = findLoginEntries(registry, (path) => damaged.push(path));
  if (entries.length > 0) return readLogin(registry, entries);
  if (damaged.length > 0) throw new UsageError(`${damaged.join(", ")} is damaged: correct or delete it`);
  throw new UsageError(
    `you have no login for ${registry}: run \`docker login ${registry}\` or \`podman login ${registry}\` first`,
  );
}

/** Reads the passwords, which may make a credential helper ask the user. Throws `UsageError`. */
export async function readLogin(registry: string, entries: readonly LoginEntry[]): Promise<RegistryLogin> {
  const auths: Record<string, { readonly auth: string }> = {};
  for (const { server, helper, auth = "", isToken } of entries) {
    if (isToken) throw tokenError(registry);
    auths[server] = { auth: helper === undefined ? auth : await askHelper(helper, server) };
  }
  return { registry, auths };
}

function listLoginFiles(): readonly string[] {
  const { REGISTRY_AUTH_FILE, DOCKER_CONFIG, XDG_RUNTIME_DIR, XDG_CONFIG_HOME } = process.env;
  const runtimeFolder = XDG_RUNTIME_DIR ? join(XDG_RUNTIME_DIR, "containers") : `/run/containers/${process.getuid?.()}`;
  return [
    ...(REGISTRY_AUTH_FILE ? [REGISTRY_AUTH_FILE] : []),
    join(DOCKER_CONFIG || join(homedir(), ".docker"), "config.json"),
    ...(process.platform === "linux" ? [join(runtimeFolder, "auth.json")] : []),
    join(XDG_CONFIG_HOME || join(homedir(), ".config"), "containers/auth.json"),
  ];
}

function readEntries(path: string, onUnreadable: (path: string) => void): readonly LoginEntry[] {
  try {
    const { auths, credsStore, credHelpers } = loginFileSchema.parse(
      JSON.parse(textOfBytes(readUserFile(fs, path)).trim() || "{}"),
    );
    return Object.keys({ ...auths, ...credHelpers }).flatMap((server) => {
      const { auth, identitytoken } = auths?.[server] ?? {};
      const helper = credHelpers?.[server] || (auth ? undefined : credsStore) || undefined;
      return helper === undefined && !auth ? [] : { server, helper, auth, isToken: Boolean(identitytoken) };
    });
  } catch (thrown) {
    if (!["ENOENT", "ENOTDIR", "EACCES"].some((code) => hasErrorCode(thrown, code))) onUnreadable(path);
    return [];
  }
}

async function askHelper(helper: string, server: string): Promise<string> {
  const program = `docker-credential-${helper}`;
  const registry = toRegistryHost(server);
  const answer = jsonAs(helperAnswerSchema, await runCommand([program, "get"], server).catch(() => ""));
  if (answer === undefined)
    throw new UsageError(`${program} is missing or gives no login for ${registry}: run \`docker login ${registry}\``);
  if (answer.Username === "<token>") throw tokenError(registry);
  return Buffer.from(`${answer.Username}:${answer.Secret}`).toString("base64");
}

function tokenError(registry: string): UsageError {
  return new UsageError(
    `your login for ${registry} is an identity token, which boards cannot use: run \`docker login ${registry}\` with a user and a password`,
  );
}
