/** A job runs once on each board, with that board's values. A bad version stops after its first board. */
import { expect } from "vitest";
import { boardJobResource } from "#capabilities/board-jobs/contract/board-job.ts";
import { listBoardsIn } from "#capabilities/board-jobs/contract/board-job-status.ts";
import { readRunTable, sampleBoardJob } from "../board-job-runs.ts";
import type { Lab } from "../lab.ts";
import { addLabUser } from "../lab-user.ts";
import { eventually } from "../wait-until.ts";

export async function boardJobsStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "board-jobs");
  const name = { namespace: user.namespace, name: "greet" };
  const values = (metadata: object, WORD: string) => ({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata,
    data: { WORD },
  });
  const variant = {
    name: "words-b2",
    labels: { "bramble.io/variant-of": "words" },
    annotations: { "bramble.io/nodes": "kubernetes.io/hostname=b2" },
  };
  await user.create(
    values({ name: "words" }, "hello"),
    values(variant, "servus"),
    sampleBoardJob("greet", 'echo "$WORD"', { container: { envFrom: [{ configMapRef: { name: "words" } }] } }),
  );
  const readRuns = async () =>
    (await readRunTable(lab, name)).boards.map(({ report }) => report?.runs.map((run) => `${run.outcome} ${run.log}`));
  const greetings = [["Succeeded hello\n"], ["Succeeded servus\n"], ["Succeeded hello\n"]];
  await eventually(async () => expect(await readRuns()).toEqual(greetings));
  await eventually(async () => expect(await user.kubectl("get boardjobs")).toMatch(/once +Complete +3 succeeded/));
  await user.kubectl("wait boardjob/greet --for condition=Complete");

  await user.kubectl("annotate boardjob greet bramble.io/rollout-policy=gradual");
  const bad = [{ op: "replace", path: "/spec/template/spec/containers/0/command/2", value: "echo no valve; exit 3" }];
  await user.kubectl("patch boardjob greet --type=json -p", JSON.stringify(bad));
  await eventually(async () => {
    const { status } = await user.client.get(boardJobResource, name);
    expect([status.phase, listBoardsIn(status, "Failed").length, listBoardsIn(status, "Held").length]).toEqual([
      "Halted",
      1,
      2,
    ]);
    expect((await readRuns()).flatMap((runs) => runs?.slice(1))).toEqual(["Failed no valve\n"]);
  });
  await user.leave();
}
