import { isPlainObject } from "#api/meta/schema.ts";
import type { Application } from "#api/rules/applications/find-applications.ts";
import { findApplication } from "#api/rules/applications/read-applications.ts";
import { dnsLabel } from "#api/validation/names.ts";
import { UsageError } from "#lib/errors.ts";
import type { NamedApplications } from "./application-words.ts";
import type { ObjectSession } from "./object-session.ts";

/** Finds all before a command changes any. Throws `UsageError` if one is missing, unless `ignoreNotFound` is set. */
export async function findNamed({ session, names, flags }: NamedApplications, ignoreNotFound = false) {
  const { namespace } = session;
  if (names.length === 0) throw new UsageError("name the application, as in `app/notes`: see `bramble get apps -A`");
  if (namespace === undefined) throw new UsageError("-A cannot be used with a name: give its namespace with -n");
  const found: Application[] = [];
  for (const name of names) {
    const application = await findApplication(session.request, namespace, name, { orOwnNamespace: !flags.namespace });
    if (application !== undefined) found.push(application);
    else if (!ignoreNotFound) {
      const miss = `there is no application ${name} in the namespace ${namespace}: see \`bramble get apps -A\``;
      throw (await explainOtherKind(session, name)) ?? new UsageError(miss);
    }
  }
  return found;
}

/** For a name that no application has: a better error if a capability's workload has it. Undefined also if that cannot be read. */
export async function explainOtherKind(session: ObjectSession, name: string): Promise<UsageError | undefined> {
  const { namespace } = session;
  if (namespace === undefined || dnsLabel(name) !== undefined) return undefined;
  const kinds = session.kinds.preferredKinds(["get"]);
  for (const kind of kinds.filter(({ group, categories }) => group === "bramble.io" && categories.includes("all"))) {
    const found = await session.request({ method: "GET", path: session.pathOf({ kind, name }) }).catch(() => undefined);
    if (!isPlainObject(found) || found["kind"] !== kind.kind) continue;
    const word = `${kind.singular}/${name}`;
    return new UsageError(
      `${name} is a ${kind.kind}, not an application: write \`${word}\`, or see \`bramble describe -n ${namespace} ${word}\``,
    );
  }
  return undefined;
}
