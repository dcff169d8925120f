import { expect, it } from "vitest";
import { boardJobStates } from "./10-board-job-states.ts";

it("marks the leader's verdict, but not a miss that a board has reported", () => {
  const boards = [
    { state: "Missed", message: "it had not taken the job by its starting deadline", names: ["a"] },
    { state: "Missed", message: "the board was off", names: ["b"] },
    { state: "Unable", names: ["c"] },
  ];
  const job = { apiVersion: "bramble.io/v1", kind: "BoardJob", metadata: { name: "water" }, status: { boards } };
  const migrated = boardJobStates.migrateObject(job);
  expect(migrated).toEqual({
    ...job,
    status: { boards: [{ ...boards[0], isOverdue: true }, boards[1], { state: "Refused", names: ["c"] }] },
  });
  expect(boardJobStates.migrateObject(migrated)).toBe(migrated);
});
