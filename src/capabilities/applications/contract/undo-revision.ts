/** Returns the workload that was changed last to its previous pod template. */

import { z } from "zod";
import { pathOfObject, resourceOfKind } from "#api/api-path.ts";
import { readObject } from "#api/requests/plain-objects.ts";
import { readRevisions } from "#api/requests/read-revisions.ts";
import { restoreRevision } from "#api/requests/restore-revision.ts";
import { changedValuesAnnotation } from "#api/rules/changed-values.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { stoppedLabel } from "#api/rules/stopped-workload.ts";
import { digestTemplate, restartedAtKey, runStateSchema } from "#api/rules/template-essence.ts";
import {
  type RevisionTemplate,
  revisionResource,
  revisionTemplateSchema,
  type WorkloadRevision,
} from "#api/rules/workload-revisions.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { listTemplateChanges } from "#capabilities/rollouts/contract/history/template-changes.ts";
import { UsageError } from "#lib/errors.ts";
import type { UndoStep } from "./undo-step.ts";

interface WorkloadHistory {
  readonly workload: PlainObject;
  readonly template: RevisionTemplate;
  /** The oldest first. */
  readonly revisions: readonly WorkloadRevision[];
}

export function findTemplate({ spec }: PlainObject): RevisionTemplate | undefined {
  return z.object({ template: revisionTemplateSchema }).safeParse(spec).data?.template;
}

/** Leaves out Jobs and CronJobs, which have no revisions. */
export async function readHistories(session: RequestSession, workloads: readonly PlainObject[]) {
  const histories: WorkloadHistory[] = [];
  for (const workload of workloads) {
    const resource = resourceOfKind(workload.kind);
    const template = findTemplate(workload);
    if (revisionResource(resource) === undefined || template === undefined) continue;
    histories.push({
      workload,
      template,
      revisions: await readRevisions(session.request, resource, workload.metadata),
    });
  }
  return histories;
}

/** Returns undefined if no workload has an earlier template that has not failed. Restarts and stops are no changes. */
export function planRevisionUndo(session: RequestSession, histories: readonly WorkloadHistory[]): UndoStep | undefined {
  const [latest] = histories
    .flatMap((history) => findLastChange(history) ?? [])
    .toSorted((one, other) => other.time.localeCompare(one.time));
  if (latest === undefined) return undefined;
  const { workload, template, previous, changedValues } = latest;
  const { name, generation } = workload.metadata;
  const restored = withRunStateOf(template, previous.template);
  const path = pathOfObject(workload);
  return {
    changes: listTemplateChanges(template, restored, changedValues).map((change) => `${name}: ${change}`),
    warnings: [],
    borrowed: [],
    restored: [{ ...workload, spec: { template: restored } }],
    async run() {
      if ((await readObject(session.request, path)).metadata.generation !== generation)
        throw new UsageError(`somebody has changed ${name} meanwhile: look at it, and undo again`);
      const body = { ...Object(previous.data), spec: { template: { ...restored, $patch: "replace" } } };
      await restoreRevision(session.request, path, body);
    },
  };
}

function findLastChange(history: WorkloadHistory) {
  const { template, revisions } = history;
  const present = digestTemplate(template);
  const isOther = (revision: WorkloadRevision) => digestTemplate(revision.template) !== present;
  const previous = revisions.findLast((each) => isOther(each) && each.failure === undefined);
  if (previous === undefined) return undefined;
  const change = revisions[revisions.findLastIndex(isOther) + 1];
  // A change that has no revision yet is the newest.
  const time = change === undefined ? "9" : (change.time ?? "");
  return { ...history, previous, time, changedValues: change?.annotations[changedValuesAnnotation] };
}

/** Returns `template`, stopped and restarted as `present` is. */
function withRunStateOf(present: RevisionTemplate, template: RevisionTemplate): RevisionTemplate {
  const from = runStateSchema.parse(present);
  const to = runStateSchema.parse(template);
  const annotations = copyKey(restartedAtKey, from.metadata.annotations, to.metadata.annotations);
  const nodeSelector = copyKey(stoppedLabel, from.spec.nodeSelector, to.spec.nodeSelector);
  return { metadata: { ...template.metadata, annotations }, spec: { ...template.spec, nodeSelector } };
}

type Texts = Readonly<Record<string, string>>;

/** Returns undefined instead of an empty record. */
function copyKey(key: string, from: Texts, to: Texts): Texts | undefined {
  const others = Object.entries(to).filter(([name]) => name !== key);
  const entries = [...others, ...Object.entries(from).filter(([name]) => name === key)];
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
