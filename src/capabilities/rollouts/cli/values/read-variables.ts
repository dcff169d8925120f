/** Finds the workloads that the argument of `bramble values` names, with the objects that their variables come from. */
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { findWorkloadTargets, type WorkloadNeed } from "#cli/objects/application-targets.ts";
import { findNamedApplication } from "#cli/objects/named-application.ts";
import type { PlaceFlags } from "#cli/objects/object-options.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { parsePlainObject } from "#cli/objects/plain-object.ts";
import { parseTarget } from "#cli/objects/targets.ts";
import { formatValuesRef } from "../../contract/values/stamped-copies.ts";
import type { Application } from "../../contract/variables/list-variables.ts";
import type { NamedFamily } from "../../contract/variables/plan-value.ts";
import { MissingValuesError, readAllWithVariants, readWithVariants } from "./read-families.ts";

export interface NamedWorkloads {
  /** In the workloads' namespace. */
  readonly session: ObjectSession;
  readonly workloads: readonly PlainObject[];
}

/** A Job's template is immutable. */
const changeable = ["Deployment", "DaemonSet", "StatefulSet", "CronJob"];
const need: WorkloadNeed = {
  what: "workload whose variables can change",
  suits: ({ kind }) => changeable.includes(kind),
};

/** A bare name is a ConfigMap or Secret first, and then an application. Throws `UsageError` if it is neither. */
export async function findValuesOwner(
  session: ObjectSession,
  word: string,
  flags: PlaceFlags,
): Promise<NamedWorkloads | NamedFamily> {
  if (!word.includes("/"))
    return readWithVariants(session, word).catch(async (error: unknown) => {
      if (!(error instanceof MissingValuesError)) throw error;
      const found = await findNamedApplication(session, word, flags, error, { mayChange: true });
      const workloads = found.workloads.filter(({ kind }) => changeable.includes(kind));
      if (workloads.length === 0) throw error;
      return { session: found.session, workloads };
    });
  const targets = await findWorkloadTargets(session, [word], flags, need);
  if (targets?.[0] !== undefined)
    return { session: session.inNamespace(targets[0].namespace), workloads: targets.map(({ workload }) => workload) };
  if (!changeable.includes(session.kinds.find(word.split("/")[0] ?? "")?.kind ?? ""))
    return readWithVariants(session, word);
  const path = session.pathOf(parseTarget(session.kinds, [word]));
  return { session, workloads: [parsePlainObject(await session.request({ method: "GET", path }))] };
}

/** Reads the ConfigMaps and Secrets of the session's namespace, by `formatValuesRef`. */
export async function readVariableSources(session: ObjectSession): Promise<Application["families"]> {
  return new Map((await readAllWithVariants(session)).map((family) => [formatValuesRef(family), family]));
}
