/** Tells whose writes the history records, and what it calls them. Pure. */
import type { ObjectWrite } from "#apiserver/api-plugin.ts";
import { nodeOf, serviceAccountOf } from "#apiserver/authentication/well-known-groups.ts";
import { accessGrants } from "#protocol/access/account-grants.ts";
import { dashboardAccount } from "#protocol/dashboard-sign-in.ts";
import type { Author } from "./plan.ts";

/** Returns undefined for the fleet's own controllers and for boards. */
export function findAuthor({ identity, query, isInProcess }: ObjectWrite): Author | undefined {
  // Of the clients in a voter's process, only git sources have an account.
  if (nodeOf(identity) !== undefined || (isInProcess && serviceAccountOf(identity.user) === undefined))
    return undefined;
  const isProgram = identity.extra?.["authentication.kubernetes.io/pod-name"] !== undefined;
  return { name: nameUser(identity.user), isProgram, reason: query["changedBy"]?.slice(0, 80) || undefined };
}

/** Grants have their plain names. Other accounts keep their namespace, so that none passes for a person. */
export function nameUser(user: string): string {
  const { namespace, name } = serviceAccountOf(user) ?? {};
  if (name === undefined) return user;
  if (namespace === dashboardAccount.namespace && name === dashboardAccount.name) return "Administrator";
  return namespace === accessGrants.namespace ? name : `${namespace}/${name}`;
}
