/** Builds the BoardJob that `bramble create boardjob` and the dashboard's form ask for. */

import type { LabelRequirement } from "#api/selectors/label-selector.ts";
import { toExpression, toLabelSelector } from "#api/selectors/to-label-selector.ts";
import { policyAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { hostnameLabel } from "#capabilities/rollouts/contract/values/variant.ts";
import type { JobMount } from "./parse-job-mount.ts";

export interface BoardJobInput {
  readonly name: string;
  readonly image: string;
  /** Empty for the image's own. */
  readonly command: readonly string[];
  readonly env: readonly { readonly name: string; readonly value: string }[];
  readonly mounts: readonly JobMount[];
  /** Names and a selector add up. Without both, the job runs on all boards. */
  readonly boards: readonly string[];
  readonly selector: readonly LabelRequirement[];
  readonly schedule?: string | undefined;
  readonly timeZone?: string | undefined;
  readonly startingDeadlineSeconds?: number | undefined;
  readonly activeDeadlineSeconds?: number | undefined;
  readonly rolloutPolicy?: string | undefined;
}

/** Returns a manifest without a namespace. The API validates it. */
export function buildBoardJob(input: BoardJobInput) {
  const { name, image, command, env, schedule, timeZone, rolloutPolicy } = input;
  const { startingDeadlineSeconds, activeDeadlineSeconds } = input;
  const { volumes, volumeMounts } = buildVolumes(input.mounts);
  const container = {
    name: "run",
    image,
    ...(command.length > 0 && { command }),
    ...(env.length > 0 && { env }),
    ...(volumeMounts.length > 0 && { volumeMounts }),
  };
  const { nodeSelector, affinity } = placeOnBoards(input);
  return {
    apiVersion: "bramble.io/v1",
    kind: "BoardJob",
    metadata: { name, ...(rolloutPolicy !== undefined && { annotations: { [policyAnnotation]: rolloutPolicy } }) },
    spec: {
      ...(nodeSelector && { nodeSelector }),
      ...(schedule !== undefined && { schedule }),
      ...(timeZone !== undefined && { timeZone }),
      ...(startingDeadlineSeconds !== undefined && { startingDeadlineSeconds }),
      ...(activeDeadlineSeconds !== undefined && { activeDeadlineSeconds }),
      template: {
        spec: {
          restartPolicy: "Never",
          containers: [container],
          ...(volumes.length > 0 && { volumes }),
          ...(affinity && { affinity }),
        },
      },
    },
  };
}

/** As with Docker, a board's path is created if it is missing. */
function buildVolumes(mounts: readonly JobMount[]) {
  const sources = [...new Set(mounts.map(({ source }) => source))];
  const nameOf = (source: string) => `volume-${sources.indexOf(source) + 1}`;
  return {
    volumes: sources.map((source) => ({
      name: nameOf(source),
      ...(source.startsWith("/") ? { hostPath: { path: source } } : { persistentVolumeClaim: { claimName: source } }),
    })),
    volumeMounts: mounts.map(({ source, target, isReadOnly }) => ({
      name: nameOf(source),
      mountPath: target,
      ...(isReadOnly && { readOnly: true }),
    })),
  };
}

/** Prefers the job's own selector, whose change is no new version. That can neither unite two choices nor compare numbers. */
function placeOnBoards({ boards, selector }: BoardJobInput): { nodeSelector?: object; affinity?: object } {
  const named: LabelRequirement[] = boards.length === 0 ? [] : [{ key: hostnameLabel, operator: "In", values: boards }];
  const terms = [named, selector].filter((term) => term.length > 0);
  const [term, ...others] = terms;
  if (term === undefined) return {};
  const nodeSelector = toLabelSelector(term);
  if (others.length > 0 || nodeSelector === undefined) {
    const nodeSelectorTerms = terms.map((each) => ({ matchExpressions: each.map(toExpression) }));
    return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } };
  }
  return { nodeSelector };
}
