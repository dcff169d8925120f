/** A laptop prepares a card, with which a new board joins the fleet. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { changeFiles } from "#test/support/git-server.ts";
import type { Lab } from "../lab.ts";
import { brambleOf, installBuild, powerOn, runOn, startBramble } from "../lab-board.ts";
import { ownBuild } from "../lab-builds.ts";
import { waitUntilReady } from "../lab-fleet.ts";
import { boardAddress, boardPaths } from "../lab-names.ts";
import { boardNamed } from "../lab-record.ts";
import { addLabUser } from "../lab-user.ts";

const joinToken = /BR1\w+::/;

export async function installStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "install");
  const card = join(boardPaths(lab.record.name, "b4").directory, "bootfs");
  const readSettings = () => readFileSync(join(card, "bramble.yaml"), "utf8");
  // This file marks a card with Bramble's own image.
  changeFiles(card, { "bramble.example.yaml": "" });
  const { record } = lab;
  const board = {
    ...boardNamed(record, "b1"),
    name: "b4",
    number: 4,
    address: boardAddress(record.subnet, 4),
    voter: false,
  };
  installBuild(record, board, ownBuild);
  const [advice] = await Promise.all([
    user.bramble(`card prepare ${card} --name b4 --label zone=shed`),
    powerOn(record, board),
  ]);
  expect(advice).toContain(`it joins the fleet ${record.name}`);
  expect(readSettings()).toMatch(joinToken);

  // The image's services do these two steps. A lab's board has no systemd.
  await runOn(record, board)([...brambleOf(record, board), "first-boot", "--keep-system", "--boot-dir", card]);
  await startBramble(record, board);
  await waitUntilReady(record, [board]);
  expect(await user.kubectl("get nodes -l zone=shed -o wide")).toMatch(
    new RegExp(`^b4 +Ready .* ${board.address} `, "m"),
  );
  expect(readSettings()).not.toMatch(joinToken);
  await user.leave();
}
