/** Writes a receiver or an export, with a Secret for its credentials, and waits for the leader's result. */
import * as fs from "node:fs";
import type { Command } from "commander";
import { secretResource } from "#api/kinds/secret.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import type { Resource } from "#api/resource.ts";
import type { CliContext } from "#cli/cli-actions.ts";
import type { ApiClient } from "#client/api-client.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { readUserFile, standardInput } from "#lib/read-user-file.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import {
  buildSecretOwnerPatch,
  type DestinationObjects,
  type DestinationSettings,
} from "../contract/destination-settings.ts";

export interface CredentialFlags {
  readonly user?: string;
  readonly passwordFile?: string;
  readonly tokenFile?: string;
  readonly caFile?: string;
}

/** How long to wait for the leader's result. This is longer than any delivery attempt. */
const answerMsMax = 30_000;
const askEveryMs = 250;
const fileBytesMax = 256 * 1024;

export function addCredentialOptions(command: Command): Command {
  return command
    .option("--user <name>", "user to sign in as")
    .option("--password-file <file>", "file with the password; - for standard input")
    .option("--token-file <file>", "file with a token, instead of a user and a password")
    .option("--ca-file <file>", "certificate of the server's authority, if the system does not trust it");
}

/** Throws `UsageError` if a file cannot be read. */
export function readCredentials(flags: CredentialFlags): DestinationSettings["credentials"] {
  return {
    username: flags.user,
    password: readCredentialFile(flags.passwordFile),
    token: readCredentialFile(flags.tokenFile),
    "ca.crt": readCredentialFile(flags.caFile),
  };
}

/** Creates or replaces a receiver or export, and a Secret that is deleted with it. Throws `ApiError`. */
export async function writeDestination<T extends ApiObject>(
  client: ApiClient,
  resource: Resource<T>,
  { object, secret }: DestinationObjects,
): Promise<T> {
  const parsed = parseOrRefuse(resource, object);
  if (secret !== undefined) await createOrReplace(client, secretResource, parseOrRefuse(secretResource, secret));
  const written = await createOrReplace(client, resource, parsed);
  if (secret !== undefined) await client.mergePatch(secretResource, secret.metadata, buildSecretOwnerPatch(written));
  return written;
}

/** Polls `read` until it returns a value. `done` names the leader's task, for the message. Throws `UsageError`. */
export async function waitForLeaderResult<T>(
  io: CliContext,
  read: () => Promise<T | undefined | false>,
  done = "tested it",
): Promise<T> {
  const timeoutError = () =>
    new UsageError(
      `the leader has not ${done} within ${answerMsMax / 1000} s: see \`bramble voters list\`, and check that it has this version`,
    );
  return poll(io, { everyMs: askEveryMs, timeoutMs: answerMsMax, timeoutError }, read);
}

async function createOrReplace<T extends ApiObject>(client: ApiClient, resource: Resource<T>, object: T): Promise<T> {
  const known = await client.find(resource, object.metadata);
  if (known === undefined) return client.create(resource, object);
  return client.update(resource, {
    ...object,
    metadata: { ...object.metadata, finalizers: known.metadata.finalizers },
  });
}

function readCredentialFile(path: string | undefined): string | undefined {
  if (path === undefined) return undefined;
  try {
    const file = path === "-" ? standardInput : path;
    if (path !== "-" && fs.statSync(path).size > fileBytesMax)
      throw new Error(`it is larger than ${fileBytesMax / 1024} KiB`);
    const text = textOfBytes(readUserFile(fs, file, fileBytesMax)).replace(/[\r\n]+$/, "");
    if (text === "") throw new Error("it is empty");
    return text;
  } catch (cause) {
    throw new UsageError(`${path} cannot be read: ${messageOf(cause)}`, { cause });
  }
}
