import { expect, it, onTestFinished } from "vitest";
import { bridgeName } from "#network/ports.ts";
import { startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { findMeshAddress } from "./ask-site.ts";

it("finds the mesh address of a board without pods, whose bridge has no carrier", async () => {
  const board = await startBareBoard();
  onTestFinished(() => board.stop());
  expect(await findMeshAddress(board.run)).toBeUndefined();
  await board.run(["ip", "link", "add", bridgeName, "type", "bridge"]);
  await board.run(["ip", "address", "add", "10.42.3.1/24", "dev", bridgeName]);
  expect(await findMeshAddress(board.run)).toBe("10.42.3.1");
});
