import { expect, it } from "vitest";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { makePod } from "#test/support/client/objects.ts";
import { readLastLogLines } from "./last-lines.ts";

/** A board that has kept the logs of these runs, the oldest first. A run is named `<container>-<number>`. */
function boardWith(runs: readonly string[]): BoardStreams {
  const listed = runs.map((run, startMs) => ({ run, pod: "web", container: run.split("-")[0], startMs }));
  return {
    open: async (_, request) => ({
      async *read() {
        yield Buffer.from(request.type === "logRun" ? `log of ${request.run}\n` : JSON.stringify(listed));
      },
      write: async () => {},
      finish() {},
      resize() {},
      close() {},
      ended: Promise.resolve({ type: "closed" }),
    }),
  };
}

it.each([
  [["main-1", "main-2"], "log of main-2"],
  [["main-1", "main-2", "main-3", "sidecar-1"], "log of main-3"],
  [["sidecar-1", "sidecar-2", "sidecar-3", "main-1"], "log of sidecar-3"],
  [["main-1", "sidecar-1"], "log of main-1"],
  [["init-1", "migrate-1"], "log of migrate-1"],
  [[], undefined],
])("reads the saved log of a pod that its board has rolled back: %j", async (runs, log) => {
  const pod = makePod("web", { spec: { nodeName: "b1" }, status: { phase: "Failed", reason: "WentBack" } });
  expect(await readLastLogLines(boardWith(runs), pod, undefined, new AbortController().signal)).toBe(log);
});
