/**
 * The lost majority of a recovered fleet returns while the survivor is off.
 *
 * @module-tag long
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { waitUntilReady } from "./lab-fleet.ts";
import { boardPaths } from "./lab-names.ts";
import { removeLab } from "./remove-lab.ts";
import { eventually, waitUntil } from "./wait-until.ts";

const name = "test-former";
const former = ["b2", "b3"];
let lab: Lab;

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 4, voters: 3, bramble: true, say: () => {} });
}, 600_000);
afterAll(() => removeLab(name));

const pathOn = (board: string, file: string) => join(boardPaths(name, board).bramble, file);

it("a board that knows of the recovery takes the vote of the former voters, which wait for the survivor", async () => {
  await Promise.all(former.map((board) => lab.kill(board)));
  await eventually(() => lab.on("b1")([brambleProgram, "voters", "recover", "--yes"]));
  await lab.kubectl(["create", "configmap", "after-the-recovery"]);
  await eventually(() => runCommand(["grep", "--recursive", "--quiet", "dismissed", pathOn("b4", "slice")]));

  await Promise.all(["b1", "b4"].map((board) => lab.kill(board)));
  await Promise.all([...former, "b4"].map((board) => lab.start(board)));
  await waitUntil("the former voters have set their state aside", 180_000, () =>
    former.every((board) => existsSync(pathOn(board, "quarantine"))),
  );

  await lab.start("b1");
  await waitUntil("they are plain boards", 180_000, () =>
    former.every((board) => !readFileSync(pathOn(board, "identity.json"), "utf8").includes("voterId")),
  );
  await waitUntilReady(lab.record, lab.record.boards);
  expect(await lab.kubectl(["get", "configmaps"])).toContain("after-the-recovery");
}, 900_000);
