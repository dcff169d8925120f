/** Grants for people and for readers of the public topics. Each is a ServiceAccount with one role and one token. */

import { accountAnnotation, accountTokenType } from "#api/account-token.ts";
import { collectionPath, objectPath } from "#api/resource-path.ts";
import { hasStatus, httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { tokenReplacedAnnotation } from "#api/token-replaced.ts";
import { UsageError } from "#lib/errors.ts";
import { type Binding, type HeldRole, listBindings, rbacVersion, removeBinding } from "./bindings.ts";
import { accountKind, listStored, secretKind } from "./stored-objects.ts";

/** On the objects that give a reader access to the public topics: the reader's name. */
const telemetryGrantLabel = "bramble.io/telemetry-grant";
/** On the objects that `bramble access grant` creates: the name of the grant. */
const accessGrantLabel = "bramble.io/access-grant";

export interface GrantKind {
  /** The `bramble` subcommand that manages these grants, such as `access`. */
  readonly command: string;
  readonly namespace: string;
  readonly label: string;
}

export const telemetryGrants: GrantKind = {
  command: "telemetry",
  namespace: "bramble-telemetry",
  label: telemetryGrantLabel,
};
export const accessGrants: GrantKind = { command: "access", namespace: "bramble-access", label: accessGrantLabel };

/** Builds the objects of a grant. The leader writes a token that never expires into `secret`. */
export function buildGrant({ command, namespace, label }: GrantKind, name: string, role: HeldRole) {
  const labels = { [label]: name };
  return {
    namespace: { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
    account: { apiVersion: "v1", kind: "ServiceAccount", metadata: { namespace, name, labels } },
    binding: {
      apiVersion: rbacVersion,
      kind: role.namespace === undefined ? "ClusterRoleBinding" : "RoleBinding",
      metadata: {
        name: `bramble:${command}:${name}`,
        ...(role.namespace !== undefined && { namespace: role.namespace }),
        labels,
      },
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: role.kind, name: role.name },
      subjects: [{ kind: "ServiceAccount", name, namespace }],
    },
    secret: {
      apiVersion: "v1",
      kind: "Secret",
      type: accountTokenType,
      metadata: { namespace, name: grantSecretName(name), labels, annotations: { [accountAnnotation]: name } },
    },
  };
}

export interface Grant {
  readonly name: string;
  readonly since: string | undefined;
  /** Whether the grant's token became invalid when the fleet was restored, or its keys were replaced. */
  readonly hasEnded: boolean;
}

export const endedGrantNote = "ended by a rekey or a restore: revoke it, and grant it again";

export async function listGrants(send: SendRequest, { namespace, label }: GrantKind): Promise<readonly Grant[]> {
  const query = { labelSelector: label };
  const accounts = await listStored(send, collectionPath(accountKind, namespace), query);
  // The role `view` may list the grants, but not their Secrets.
  const secrets = await listStored(send, collectionPath(secretKind, namespace), query).catch(
    ignoreStatus(httpStatus.forbidden),
  );
  const ended = (secrets ?? []).flatMap(({ metadata }) =>
    metadata.annotations[tokenReplacedAnnotation] === undefined ? [] : metadata.name,
  );
  return accounts.map(({ metadata: { name, creationTimestamp, annotations } }) => ({
    name,
    since: creationTimestamp,
    hasEnded: tokenReplacedAnnotation in annotations || ended.includes(grantSecretName(name)),
  }));
}

/** Revokes the token, and with it the open connections. Throws `UsageError` if there is no such grant. */
export async function revokeGrant(send: SendRequest, kind: GrantKind, name: string): Promise<void> {
  const { command, namespace } = kind;
  // Deleting the ServiceAccount invalidates the token, and the controllers then delete its Secret. Do this first: a
  // caller that revokes its own grant can make only this one request.
  const path = objectPath(accountKind, { namespace, name });
  await send({ method: "DELETE", path }).catch((thrown: unknown) => {
    if (!hasStatus(thrown, httpStatus.notFound)) throw thrown;
    throw new UsageError(`${name} has no grant: see \`bramble ${command} list\``);
  });
  await send({ method: "DELETE", path: objectPath(secretKind, { namespace, name: grantSecretName(name) }) }).catch(
    ignoreStatus(httpStatus.unauthorized, httpStatus.forbidden, httpStatus.notFound),
  );
  await removeGrantBindings(send, kind, name).catch(ignoreStatus(httpStatus.unauthorized));
}

export function grantSecretName(name: string): string {
  return `${name}-token`;
}

export function listGrantBindings(send: SendRequest, { label }: GrantKind, name: string): Promise<readonly Binding[]> {
  return listBindings(send, `${label}=${name}`);
}

export async function removeGrantBindings(send: SendRequest, kind: GrantKind, name: string): Promise<void> {
  for (const binding of await listGrantBindings(send, kind, name)) await removeBinding(send, binding);
}
