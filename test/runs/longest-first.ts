import { basename } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** With the repetitions of `scripts/test --long`, these take a quarter of an hour or more. */
const longestRepeated = [
  "rehearsal.lab.test.ts",
  "rehearsal.test.ts",
  "rollouts.test.ts",
  "faults.lab.test.ts",
  "copied-databases.root.test.ts",
  "images.lab.test.ts",
  "mixed-sessions.lab.test.ts",
  "kill-voters.broker.test.ts",
  "consensus.lab.test.ts",
];

/** The files that take a minute or more, longest first. A long file that starts late keeps the run waiting for it alone. */
const longestFiles = [
  ...(process.env["BRAMBLE_TEST_LONG"] === "1" ? longestRepeated : []),
  "faults.lab.test.ts",
  "guides.lab.test.ts",
  "tutorials.lab.test.ts",
  "kubectl-applications.lab.test.ts",
  "kubectl.lab.test.ts",
  "dashboard-tasks.lab.test.ts",
  "monitoring.lab.test.ts",
  "healing.lab.test.ts",
  "images.lab.test.ts",
  "moving.root.test.ts",
  "relayed-paths.root.test.ts",
  "quickstart.lab.test.ts",
  "operations.lab.test.ts",
  "board-loss.lab.test.ts",
  "block-copier.root.test.ts",
  "git-source.root.test.ts",
  "copied-databases.root.test.ts",
  "block-copier.test.ts",
  "policies.root.test.ts",
  "start-network.root.test.ts",
];

/** Starts long files first, also in a new clone, where vitest has no earlier times and goes by the size of the files. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).toSorted((one, other) => rankOf(one) - rankOf(other));
  }
}

function rankOf({ moduleId }: TestSpecification): number {
  const place = longestFiles.indexOf(basename(moduleId));
  return place >= 0 ? place : longestFiles.length;
}
