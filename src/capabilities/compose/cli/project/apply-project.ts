/** `bramble compose up`: `bramble apply` for one project, or for some of its services. */

import { z } from "zod";
import { hasStopOrder } from "#api/rules/container-order.ts";
import type { CliActions } from "#cli/cli-actions.ts";
import { type ApplyFlags, applyBatch } from "#cli/objects/apply-command.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { assert } from "#lib/assert.ts";
import { UsageError } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import { isProjectObject } from "../../contract/seal-project.ts";
import { type DataWorkload, isActive, parseWorkloads } from "../../contract/workload-data.ts";
import type { ComposeActions } from "../compose-options.ts";
import { prepareProject } from "../run-project.ts";
import { describeRevision, listServiceChanges, type Written } from "./describe-apply.ts";
import { findAppliedNamespace, findProjectPaths, type ProjectChoice } from "./find-project.ts";
import { NewWarnings } from "./new-warnings.ts";
import { fetchWorkloads, restartWorkloads, type WaitFlags, waitUntilReady } from "./steer-services.ts";

interface UpFlags extends ProjectChoice, WaitFlags {
  readonly build?: boolean;
  readonly message?: string;
  readonly deps?: boolean;
  readonly forceRecreate?: boolean;
  readonly forceConflicts?: boolean;
  readonly dryRun?: boolean;
}

const templateSchema = z.object({ template: z.unknown() });

function hasContainers(workload: DataWorkload): boolean {
  return isActive(workload) || hasStopOrder(workload.object);
}

export async function applyProject(session: ObjectSession, given: UpFlags, actions: CliActions & ComposeActions) {
  const paths = findProjectPaths(given);
  if (paths === undefined) throw new UsageError("there is no compose.yaml in this folder: name the file with -f");
  const { dryRun = false, forceConflicts = false, names } = given;
  // In another namespace, the project would start a second time, with empty claims.
  const namespace = given.namespace ?? (await findAppliedNamespace(session, paths, given, actions));
  const placed = namespace === undefined ? given : { ...given, namespace };
  const flags = { ...placed, dryRun, forceConflicts, fieldManager: "bramble", prune: false, all: false };
  const only = names.length > 0 ? { names, withDependencies: given.deps !== false } : undefined;
  const warnings = new NewWarnings(session);
  const settings = { ...flags, only, isBrief: true, builds: given.build !== false && !dryRun };
  const batch = await prepareProject(warnings.session, paths, settings, actions, []).catch((error: unknown) => {
    warnings.flush();
    throw error;
  });
  const project = batch.objects.find(isProjectObject);
  assert(project !== undefined, "every conversion has a Project");
  const place = { namespace: project.metadata.namespace ?? "", key: project.metadata.name ?? "" };
  await warnings.begin(place);
  const workloads = parseWorkloads(batch.objects);
  const before = given.forceRecreate ? (await fetchWorkloads(session, workloads)).filter(hasContainers) : [];
  const written: Written[] = [];
  const report: ApplyFlags["report"] = (object, outcome, before) => void written.push({ object, outcome, before });
  const beforeObject = await actions.offerLogins(warnings.session, dryRun);
  await applyBatch(warnings.session, { ...batch, beforeObject }, { ...flags, report });
  for (const line of listServiceChanges(written)) session.io.out(`${line}${dryRun ? " (dry run)" : ""}\n`);
  if (dryRun) return;
  await warnings.remember(place);
  if (before.length > 0) {
    const describePods = ({ object }: DataWorkload) => [object.metadata.uid, templateSchema.parse(object["spec"])];
    const unchanged = (await fetchWorkloads(session, workloads)).filter((after) =>
      before.some((each) => sameJson(describePods(each), describePods(after))),
    );
    await restartWorkloads(session, unchanged, { names, force: forceConflicts, forceOption: "--force-conflicts" });
  }
  const earlier = written.find(({ object }) => isProjectObject(object))?.before;
  session.io.out(`${await describeRevision(session, project, earlier)}\n`);
  await waitUntilReady(session, workloads, given);
}
