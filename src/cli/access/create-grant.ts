/** Creates a grant with a token that never expires, for a kubeconfig or a reader of the public topics. */
import type { ApiTransport } from "#api/exchange.ts";
import { textOfBase64 } from "#api/meta/base64.ts";
import { collectionPath, objectPath } from "#api/resource-path.ts";
import { hasStatus, httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { createSender } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { buildGrant, type GrantKind, removeGrantBindings } from "#protocol/access/account-grants.ts";
import { buildBindingsPath, type HeldRole } from "#protocol/access/bindings.ts";
import { accountKind, findStored, secretKind } from "#protocol/access/stored-objects.ts";
import type { CliContext } from "../cli-actions.ts";

/** How long to wait for the leader to write the token into its Secret; normally that is immediate. */
const tokenMsMax = 15_000;
const askEveryMs = 200;

/** Resolves with the grant's token. Throws `UsageError` if the grant exists. */
export async function createGrant(
  api: ApiTransport,
  kind: GrantKind,
  { name, role }: { readonly name: string; readonly role: HeldRole },
  io: CliContext,
): Promise<string> {
  const send = createSender(api);
  const { namespace, account, binding, secret } = buildGrant(kind, name, role);
  const create = (path: string, body: object) => send({ method: "POST", path, body });
  // An interrupted grant may have left some of the objects.
  const ignoreExisting = ignoreStatus(httpStatus.conflict);
  await create("/api/v1/namespaces", namespace).catch(ignoreExisting);
  await create(collectionPath(accountKind, kind.namespace), account).catch((thrown: unknown) => {
    if (!hasStatus(thrown, httpStatus.conflict)) throw thrown;
    throw new UsageError(
      `${name} already has a grant: for a new token, revoke it first with \`bramble ${kind.command} revoke ${name}\``,
    );
  });
  // Delete the role bindings left by an earlier grant of this name, or the new grant would inherit their roles.
  await removeGrantBindings(send, kind, name);
  await create(buildBindingsPath(role.namespace), binding).catch(ignoreExisting);
  await create(collectionPath(secretKind, kind.namespace), secret).catch(ignoreExisting);
  return waitForToken(send, objectPath(secretKind, secret.metadata), io);
}

function waitForToken(send: SendRequest, path: string, io: CliContext): Promise<string> {
  const timeoutError = () =>
    new UsageError(
      `the fleet created no token within ${tokenMsMax / 1000} s: check that it has a leader (bramble voters list), then revoke the grant and create it again`,
    );
  return poll(io, { everyMs: askEveryMs, timeoutMs: tokenMsMax, timeoutError }, async () => {
    const token = (await findStored(send, path))?.data["token"];
    return token === undefined ? undefined : textOfBase64(token);
  });
}
