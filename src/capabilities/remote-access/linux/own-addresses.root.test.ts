import { expect, it, onTestFinished } from "vitest";
import { startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { findTarget, type TargetRules } from "./find-target.ts";

const rules: TargetRules = {
  node: "b1",
  address: undefined,
  settings: { allowed: "all", sshPort: 22 },
  fleetRanges: [],
};

it("refuses a tunnel to the board's own address on an interface without a carrier", async () => {
  const board = await startBareBoard();
  onTestFinished(() => board.stop());
  await board.run(["ip", "link", "add", "docker0", "type", "bridge"]);
  await board.run(["ip", "address", "add", "198.51.100.1/24", "dev", "docker0"]);
  const findHost = (host: string) => findTarget({ type: "tunnel", host, port: 80 }, rules, board.run);
  await expect(findHost("198.51.100.1")).rejects.toThrow("an address of board b1 itself");
  expect(await findHost("198.51.100.2")).toEqual({ addresses: ["198.51.100.2"], port: 80 });
});
