/** Impersonation (`kubectl --as`): reads the headers, and names the right that each part needs. */
import type { IncomingMessage } from "node:http";
import { ApiError } from "#api/api-error.ts";
import type { Identity } from "#api/exchange.ts";
import { percentDecode } from "#lib/percent-decode.ts";
import type { Authorizer } from "../authorization/authorizer.ts";
import { forbiddenError } from "../authorization/forbidden.ts";
import type { ResourceAttributes } from "../authorization/request-attributes.ts";
import {
  anonymous,
  authenticatedGroup,
  serviceAccountGroups,
  serviceAccountOf,
  unauthenticatedGroup,
} from "./well-known-groups.ts";

const prefix = "impersonate-";
const extraPrefix = `${prefix}extra-`;

/** Reads the user from the `Impersonate-*` headers; undefined if there are none. Throws `ApiError` (400). */
export function readImpersonatedUser(request: IncomingMessage): Identity | undefined {
  // Few requests impersonate, and this test is cheaper than parsing the header lines.
  if (!Object.keys(request.headers).some((name) => name.startsWith(prefix))) return undefined;
  const headers = request.headersDistinct;
  const user = headers["impersonate-user"]?.[0] ?? "";
  const groups = headers["impersonate-group"] ?? [];
  const uid = headers["impersonate-uid"]?.[0] ?? "";
  const extra = impersonatedExtra(headers);
  const hasMore = groups.length > 0 || uid !== "" || extra.length > 0;
  if (user === "") {
    if (hasMore)
      throw ApiError.badRequest("groups, uid and extra cannot be impersonated without a user: send Impersonate-User");
    return undefined;
  }
  return {
    user,
    groups: groupsOf(user, groups),
    ...(uid !== "" && { uid }),
    ...(extra.length > 0 && { extra: Object.fromEntries(extra) }),
  };
}

/** Throws `ApiError` (403) unless `identity` may impersonate the user, groups, UID and extras of `target`. */
export async function requireImpersonation(
  identity: Identity,
  target: Identity,
  headers: IncomingMessage["headersDistinct"],
  authorizer: Authorizer,
): Promise<void> {
  // Groups that are added automatically need no permission.
  for (const asked of neededRights(target, headers["impersonate-group"] ?? [])) {
    const decision = await authorizer.authorize(identity, asked);
    if (decision.type !== "allowed") throw forbiddenError(identity, asked, decision.reason);
  }
}

function neededRights(target: Identity, groups: readonly string[]): ResourceAttributes[] {
  const account = serviceAccountOf(target.user);
  const user =
    account === undefined
      ? impersonationRight({ resource: "users", name: target.user })
      : impersonationRight({ resource: "serviceaccounts", ...account });
  const authentication = "authentication.k8s.io";
  return [
    user,
    ...groups.map((name) => impersonationRight({ resource: "groups", name })),
    ...(target.uid === undefined
      ? []
      : [impersonationRight({ group: authentication, resource: "uids", name: target.uid })]),
    ...Object.entries(target.extra ?? {}).flatMap(([subresource, values]) =>
      values.map((name) => impersonationRight({ group: authentication, resource: "userextras", subresource, name })),
    ),
  ];
}

function impersonationRight(
  asked: Partial<ResourceAttributes> & Pick<ResourceAttributes, "resource" | "name">,
): ResourceAttributes {
  const core = { group: "", version: "v1", subresource: "", namespace: "", fields: new Map<string, string>() };
  return { type: "resource", verb: "impersonate", ...core, ...asked };
}

/** The impersonated groups: the named ones (else a ServiceAccount's own), plus the (un)authenticated group. */
function groupsOf(user: string, named: readonly string[]): readonly string[] {
  const account = serviceAccountOf(user);
  const groups = named.length === 0 && account !== undefined ? serviceAccountGroups(account.namespace) : named;
  if (groups.includes(unauthenticatedGroup)) return groups;
  if (user === anonymous.user) return [...groups, unauthenticatedGroup];
  return groups.includes(authenticatedGroup) ? groups : [...groups, authenticatedGroup];
}

/** Reads the `Impersonate-Extra-*` headers, whose keys are in lower case and percent-encoded. */
function impersonatedExtra(headers: IncomingMessage["headersDistinct"]): [string, readonly string[]][] {
  const extra: [string, readonly string[]][] = [];
  for (const [header, values = []] of Object.entries(headers)) {
    if (header.startsWith(extraPrefix)) extra.push([decodedKey(header.slice(extraPrefix.length)), values]);
  }
  return extra;
}

function decodedKey(key: string): string {
  return percentDecode(key) ?? key;
}
