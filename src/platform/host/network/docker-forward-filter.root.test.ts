import { afterEach, expect, it } from "vitest";
import { type BareBoard, startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { createDockerForwardFilter } from "./docker-forward-filter.ts";

const boards: BareBoard[] = [];
afterEach(async () => {
  for (const board of boards.splice(0)) await board.stop();
});

it("adds its rules to Docker's chain once, takes back its own only, and makes no chain itself", async () => {
  const board = await startBareBoard();
  boards.push(board);
  const filter = createDockerForwardFilter(board.run);
  const rules = () => board.run(["iptables", "-S"]);
  const acceptAll = async () => {
    await filter.accept({ relays: true });
    await filter.acceptExposed(true);
  };
  const untouched = await rules();
  await acceptAll();
  await filter.withdraw();
  expect(await rules()).toBe(untouched);

  await board.run(["iptables", "-N", "DOCKER-USER"]);
  await board.run(["iptables", "-A", "DOCKER-USER", "-i", "eth9", "-j", "DROP"]);
  const dockers = await rules();
  await acceptAll();
  const accepted = await rules();
  await acceptAll();
  expect(await rules()).toBe(accepted);
  expect(accepted.split("\n").filter((line) => line.startsWith("-A DOCKER-USER"))).toHaveLength(6);
  await filter.accept({ relays: false });
  await filter.acceptExposed(false);
  expect(await rules()).not.toMatch(/connmark|-i bramble-wg -o bramble-wg/);
  await filter.withdraw();
  expect(await rules()).toBe(dockers);
});
