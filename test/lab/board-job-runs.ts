/** BoardJobs that run a script in the sample image, and their tables of runs. */

import { type RunTable, runTablePath, runTableSchema } from "#capabilities/board-jobs/contract/run-table.ts";
import { sampleImageName } from "#scripts/sample-image.ts";
import type { Lab } from "./lab.ts";

interface Changes {
  readonly spec?: object;
  readonly container?: object;
  readonly pod?: object;
}

/** Its pods have the label `app`. */
export function sampleBoardJob(name: string, script: string, { spec, container, pod }: Changes = {}): object {
  const containers = [{ name: "main", image: sampleImageName, command: ["sh", "-c", script], ...container }];
  const template = {
    metadata: { labels: { app: name } },
    spec: { restartPolicy: "Never", terminationGracePeriodSeconds: 1, containers, ...pod },
  };
  return { apiVersion: "bramble.io/v1", kind: "BoardJob", metadata: { name }, spec: { ...spec, template } };
}

export async function readRunTable(lab: Lab, job: { namespace: string; name: string }): Promise<RunTable> {
  return runTableSchema.parse(JSON.parse(await lab.kubectl(["get", "--raw", `${runTablePath(job)}?logs=true`])));
}
