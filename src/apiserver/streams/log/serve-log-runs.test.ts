import { expect, it, vi } from "vitest";
import { untilAborted } from "#lib/until-aborted.ts";
import { BoardStreamError, type BoardStreams } from "#protocol/board-stream.ts";
import { logRunsPath } from "#protocol/log-runs.ts";
import { KioskFleet } from "#test/support/cli/kiosk-fleet.ts";

it("gives boards only the time that is asked for, and tells the silent ones from those that refuse", async () => {
  await using fleet = await KioskFleet.open(2);
  const boards: BoardStreams = fleet.boards;
  vi.spyOn(boards, "open").mockImplementation((board, _, signal) =>
    board === "b1"
      ? untilAborted(new Promise(() => {}), signal)
      : Promise.reject(new BoardStreamError("Unavailable", "offline")),
  );
  const answer = await fleet.transport.request({
    method: "GET",
    path: logRunsPath("default"),
    query: { answerMs: "200" },
  });
  expect(answer.body).toEqual({ runs: [], missing: ["b1", "b2"], slow: ["b1"], isCut: false });
});
