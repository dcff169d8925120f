import { afterAll } from "vitest";
import { serviceTableConformance } from "#test/support/network/services/service-table-conformance.ts";
import { type BareBoard, startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { createServiceTable } from "./service-table.ts";

const boards: BareBoard[] = [];
afterAll(async () => {
  for (const board of boards) await board.stop();
});

serviceTableConformance("the kernel's table of Services", async () => {
  const board = await startBareBoard();
  boards.push(board);
  return createServiceTable(board.run);
});
