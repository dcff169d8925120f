/** Checks the user's rights for a project's networks before an apply, so that it does not stop halfway. */
import { ApiError } from "../../../api/api-error.ts";
import { fixedAddressesAnnotation } from "../../../api/services/fixed-addresses.ts";
import { applyObject } from "../../../cli/objects/apply-command.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import type { PlainObject } from "../../../cli/objects/plain-object.ts";
import { appNameLabel } from "../contract/annotations.ts";
import type { Converted } from "../contract/convert/convert-project.ts";
import { isSharing, networkRequest, projectPolicySuffix } from "../contract/networks.ts";
import { ComposeError } from "../contract/notes.ts";

/** Throws `ComposeError` if the API server forbids a Service that joins other projects, or has a fixed address. */
export async function refuseForbiddenNetworks(
  session: ObjectSession,
  { objects }: Converted,
  fieldManager: string,
): Promise<void> {
  for (const { object, at } of objects) {
    const request = networkRequest.read(object).value;
    const isFixed = object.metadata.annotations?.[fixedAddressesAnnotation] !== undefined;
    if (!isFixed && (request === undefined || !isSharing(request))) continue;
    const refusal = await findRefusal(session, object, fieldManager);
    if (refusal !== undefined) throw new ComposeError(at, isFixed ? `${refusal}. Or remove ipv4_address` : refusal);
  }
}

/**
 * Returns the policies of the project's networks, with a warning, if the user may not write them. The apply leaves
 * them out, because earlier releases did not need that right.
 */
export async function findForbiddenPolicies(
  session: ObjectSession,
  { objects }: Converted,
  fieldManager: string,
): Promise<readonly PlainObject[]> {
  const isNetworksPolicy = ({ kind, metadata }: PlainObject) =>
    kind === "NetworkPolicy" && metadata.name === `${metadata.labels?.[appNameLabel]}${projectPolicySuffix}`;
  const policies = objects.map(({ object }) => object).filter(isNetworksPolicy);
  const refusal = policies[0] && (await findRefusal(session, policies[0], fieldManager));
  if (refusal === undefined) return [];
  session.io.err(
    `Warning: the project's networks do not isolate its services, not even internal ones: ask for the right to write NetworkPolicies (${refusal})\n`,
  );
  return policies;
}

/** Returns the API server's message if it forbids the object in a dry run. */
async function findRefusal(session: ObjectSession, object: PlainObject, fieldManager: string) {
  try {
    await applyObject(session, object, [], { fieldManager, dryRun: true, forceConflicts: true });
    return undefined;
  } catch (error) {
    // The apply reports other errors itself, or does not meet them: it creates a missing namespace first.
    if (!(error instanceof ApiError)) throw error;
    return error.reason === "Forbidden" ? error.message : undefined;
  }
}
