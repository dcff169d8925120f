/** Writes a receiver or an export, with a Secret for its credentials, and waits for the leader's result. */
import { readFileSync, statSync } from "node:fs";
import type { Command } from "commander";
import { secretResource } from "../../../api/kinds/secret.ts";
import type { ApiObject } from "../../../api/meta/object-meta.ts";
import { parseOrRefuse } from "../../../api/parse-object.ts";
import { apiVersionOfResource, type Resource } from "../../../api/resource.ts";
import type { CliContext } from "../../../cli/cli-actions.ts";
import { poll } from "../../../cli/poll.ts";
import type { ApiClient } from "../../../client/api-client.ts";
import { messageOf, UsageError } from "../../../lib/errors.ts";
import { textOfBytes } from "../../../lib/text-of-bytes.ts";
import { destinationNamespace, findUrlError } from "../contract/destination.ts";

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

export interface DestinationDraft {
  readonly name: string;
  readonly url: string;
  readonly schemes: readonly string[];
  /** The spec without the address and the Secret. */
  readonly spec: object;
}

/**
 * Creates or replaces a receiver or export, and a Secret that is deleted with it. An HTTP URL goes into the Secret,
 * because its path often serves as the password. Throws `UsageError` and `ApiError`.
 */
export async function writeDestination<T extends ApiObject>(
  client: ApiClient,
  resource: Resource<T>,
  { name, url, schemes, spec }: DestinationDraft,
  flags: CredentialFlags,
): Promise<T> {
  const fault = findUrlError(url, schemes);
  if (fault !== undefined) throw new UsageError(`the address ${fault}`);
  const stringData = {
    ...(/^http|@/i.test(url) && { url }),
    ...(flags.user !== undefined && { username: flags.user }),
    ...readCredentialFile("password", flags.passwordFile),
    ...readCredentialFile("token", flags.tokenFile),
    ...readCredentialFile("ca.crt", flags.caFile),
  };
  const secretName = Object.keys(stringData).length === 0 ? undefined : `${resource.kind.toLowerCase()}-${name}`;
  const type = { apiVersion: apiVersionOfResource(resource), kind: resource.kind };
  const object = parseOrRefuse(resource, {
    ...type,
    metadata: { name },
    spec: { ...spec, secretName, ...(!stringData.url && { url }) },
  });
  const secretWithOwners = (ownerReferences: readonly object[]) =>
    parseOrRefuse(secretResource, {
      apiVersion: "v1",
      kind: "Secret",
      stringData,
      metadata: { name: secretName, namespace: destinationNamespace, ownerReferences },
    });
  // Write the Secret first, so that the leader never tries the new address without its credentials.
  if (secretName !== undefined) await createOrReplace(client, secretResource, secretWithOwners([]));
  const written = await createOrReplace(client, resource, object);
  if (secretName !== undefined)
    await createOrReplace(client, secretResource, secretWithOwners([{ ...type, name, uid: written.metadata.uid }]));
  return written;
}

/** Polls `read` until it returns a value. Throws `UsageError`. */
export async function waitForLeaderResult<T>(io: CliContext, read: () => Promise<T | undefined>): Promise<T> {
  const timeoutError = () =>
    new UsageError(
      `the leader has not tested it within ${answerMsMax / 1000} s: see \`bramble voters list\`, and check that it has this version`,
    );
  return poll(io, { everyMs: askEveryMs, timeoutMs: answerMsMax, timeoutError }, read);
}

async function createOrReplace<T extends ApiObject>(client: ApiClient, resource: Resource<T>, object: T): Promise<T> {
  const known = await client.find(resource, object.metadata);
  return known === undefined ? client.create(resource, object) : client.update(resource, object);
}

function readCredentialFile(key: string, path: string | undefined): Record<string, string> {
  if (path === undefined) return {};
  try {
    const file = path === "-" ? 0 : path;
    if (path !== "-" && statSync(path).size > fileBytesMax)
      throw new Error(`it is larger than ${fileBytesMax / 1024} KiB`);
    const text = textOfBytes(readFileSync(file)).replace(/[\r\n]+$/, "");
    if (text === "") throw new Error("it is empty");
    return { [key]: text };
  } catch (cause) {
    throw new UsageError(`${path} cannot be read: ${messageOf(cause)}`, { cause });
  }
}
