/** Judges whether a ClusterRole fits the place in which it is granted. Pure. */
import { UsageError } from "#lib/errors.ts";
import { fleetWideWarning } from "#protocol/access/wider-rights.ts";

interface Rule {
  readonly resources?: readonly string[] | undefined;
}

/** Returns a warning if the grant gives more or less than it seems to. Throws `UsageError` if it gives nothing. */
export function checkRoleReach(
  role: string,
  rules: readonly Rule[],
  namespace: string | undefined,
): string | undefined {
  const resources = rules.flatMap((rule) => rule.resources ?? []);
  const isForNamespaces = role === "edit" || role === "admin";
  if (namespace === undefined) {
    if (!isForNamespaces && !resources.includes("secrets")) return undefined;
    return `without -n, this role covers the Secrets of all namespaces, and so the tokens of other grants. ${fleetWideWarning}`;
  }
  const ofBoards = resources.filter((resource) => /^nodes(\/|$)/.test(resource));
  if (isForNamespaces || ofBoards.length === 0) return undefined;
  if (ofBoards.length === resources.length)
    throw new UsageError(`the role ${role} is about boards, which are in no namespace: leave out -n`);
  return `the rights of ${role} over boards have no effect, because boards are in no namespace. To give them, leave out -n`;
}
