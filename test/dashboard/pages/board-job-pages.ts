/** The pages of BoardJobs, with the job `water`. */
import type { BoardJob } from "#capabilities/board-jobs/contract/board-job.ts";
import { buildRunTable } from "#capabilities/board-jobs/contract/run-table.ts";
import {
  isSampleOnline,
  jobsPath,
  makeJob,
  sampleJobStatus,
  sampleReports,
} from "#test/support/capabilities/board-jobs/sample-results.ts";
import type { ListedPage } from "../every-page.ts";
import type { FixtureFleet } from "../fixture-fleet.ts";

async function fill(fixture: FixtureFleet): Promise<void> {
  await fixture.setStatus(`${jobsPath}/water`, await fixture.create(jobsPath, makeJob("water")), sampleJobStatus);
}

const water = { metadata: { namespace: "default", name: "water" }, status: sampleJobStatus } as BoardJob;
const table = buildRunTable(water, {
  reportOf: (board) => sampleReports.get(board),
  isOnline: isSampleOnline,
  withLogs: true,
});
const runsPath = `${jobsPath}/water/runs`;

export const boardJobPages: readonly ListedPage[] = [
  { name: "board-jobs", hash: "#/board-jobs", fill },
  { name: "board-job", hash: "#/board-jobs/default/water", fill, answers: { [runsPath]: table } },
  {
    name: "board-job-runs",
    hash: "#/board-jobs/default/water/pi-2",
    fill,
    answers: { [runsPath]: { ...table, boards: table.boards.filter(({ board }) => board === "pi-2") } },
  },
  {
    name: "new-board-job",
    hash: "#/board-jobs/new",
    async prepare(page) {
      await page.getByLabel("Name", { exact: true }).fill("feed");
      await page.getByLabel("Image").fill("farm/feeder:2");
      await page.getByText("Daily").click();
      await page.getByRole("list", { name: "Planned changes" }).waitFor();
    },
  },
];
