import { hashName } from "#lib/hash-name.ts";
import { projectOfSet } from "./projects/membership.ts";

/** Names the RolloutState that decides about the workload. The global services of a Project share the Project's. */
export function stateNameOfWorkload(
  workload: Parameters<typeof projectOfSet>[0] & {
    readonly kind: string;
    readonly metadata: { readonly name: string };
  },
): string {
  const project = projectOfSet(workload);
  return project === undefined
    ? rolloutStateName(workload.kind, workload.metadata.name)
    : rolloutStateName("Project", project);
}

/** Returns a name such as `daemonset.web`. A name that would be too long is hashed. */
export function rolloutStateName(kind: string, name: string): string {
  const full = `${kind.toLowerCase()}.${name}`;
  return full.length <= 253 ? full : `${kind.toLowerCase()}.${hashName(name)}`;
}
