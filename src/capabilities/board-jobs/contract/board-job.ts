/** The kind BoardJob: a pod that each selected board runs once or on a schedule, also without a link. */
import type { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { define, definitionPrefix } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn, orNone } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { forbidden, invalid } from "#api/validation/cause.ts";
import { dnsLabel } from "#api/validation/names.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";
import { rolloutPolicyName } from "#capabilities/rollouts/contract/annotations.ts";
import { boardJobSpecSchema, validateBoardJobSpec } from "./board-job-spec.ts";
import {
  type BoardJobStatus,
  boardJobStatusSchema,
  boardStates,
  listBoardsIn,
  listOrderedBoards,
} from "./board-job-status.ts";
import { modelPodOf } from "./slice-order.ts";

/** A run's pod has the job's name and a number, and that is its host name. */
const nameLengthMax = 52;

const boardJobSchema = define(
  `${definitionPrefix.bramble}.BoardJob`,
  "Runs a pod on each selected board, once or on a schedule. The boards start the runs, also without a link.",
  {
    ...typeMeta("bramble.io/v1", "BoardJob"),
    metadata: objectMetaSchema,
    spec: boardJobSpecSchema,
    status: boardJobStatusSchema.default({}),
  },
  { spec: "What runs on which boards, and when.", status: "How the boards stand; written by the fleet." },
);
export type BoardJob = z.infer<typeof boardJobSchema>;

/** Such as `1 failed, 11 ready`. */
export function summarizeBoards(status: BoardJobStatus): string {
  const counts = boardStates.map((state) => ({ state, count: listBoardsIn(status, state).length }));
  return counts.flatMap(({ state, count }) => (count === 0 ? [] : `${count} ${state.toLowerCase()}`)).join(", ");
}

export const boardJobResource: Resource<BoardJob> = defineResource<BoardJob>({
  ...brambleGroup,
  kind: "BoardJob",
  plural: "boardjobs",
  usedBy: "each selected board starts their runs, also without a link",
  categories: ["all"],
  namespaced: true,
  schema: boardJobSchema,
  nameRule: dnsLabel,
  columns: [
    nameColumn,
    { name: "Schedule", description: "When boards run it.", cell: ({ spec }) => spec.schedule ?? "once" },
    { name: "Phase", description: "How the job stands.", cell: ({ status }) => orNone(status.phase) },
    { name: "Boards", description: "The boards by state.", cell: ({ status }) => orNone(summarizeBoards(status)) },
    ageColumn,
    { name: "Message", description: "The cause of the phase.", cell: ({ status }) => status.message ?? "" },
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: ({ metadata: { name }, spec }) => [
    ...(name.length > nameLengthMax
      ? [invalid("metadata.name", name, `must be no more than ${nameLengthMax} characters`)]
      : []),
    ...validateBoardJobSpec(spec),
  ],
  reservedPods(job) {
    const pod = modelPodOf(job);
    const ended = job.spec.schedule === undefined ? listBoardsIn(job.status, "Succeeded", "Failed", "Missed") : [];
    return pod && { pod, count: listOrderedBoards(job.status).length - ended.length };
  },
  validateUpdate: ({ spec }, current) =>
    (spec.schedule === undefined) === (current.spec.schedule === undefined)
      ? []
      : [forbidden("spec.schedule", "cannot be added or removed; create another BoardJob")],
  warnings: (job) =>
    job.spec.schedule !== undefined && rolloutPolicyName(job) !== undefined
      ? [
          "metadata.annotations[bramble.io/rollout-policy]: has no effect, because only a job without a schedule has stages",
        ]
      : [],
});
