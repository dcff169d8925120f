/** Builds whole images, and runs their programs in emulation. `pi-4` and `virt` have test files of their own. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { runLongCommand } from "#platform/host/run-command.ts";
import { buildImage } from "#scripts/image/build-image.ts";
import { layoutOf } from "#scripts/image/layout.ts";
import { hasSlots, readRecipe } from "#scripts/image/recipe.ts";
import { debForArm64 } from "#scripts/image/release-package.ts";
import { workDirectory as work } from "./image-work.ts";

const boards = ["generic-arm64", "pi-3", "pi-5", "pi-zero-2-w"];

it.each(boards)("the image %s is built, and its programs run", async (board) => {
  const recipe = readRecipe(board);
  const out = mkdtempSync(join(tmpdir(), "bramble-recipe-"));
  onTestFinished(() => rmSync(out, { recursive: true }));
  const built = await buildImage({ board, out, deb: debForArm64(), work, raw: true, say: console.log });
  expect(built.bundle !== undefined).toBe(hasSlots(recipe));

  const partition = `${built.image}?offset=${layoutOf(recipe).partitions[1].offsetBytes}`;
  await runLongCommand(["e2fsck", "-f", "-n", partition]);
  expect(await runLongCommand(["debugfs", "-R", "cat /etc/bramble-image", partition])).toContain(`${board}: `);

  const inRoot = (...command: string[]) =>
    runLongCommand(["env", "QEMU_CPU=cortex-a53", "chroot", join(work, "root"), ...command]);
  expect(await inRoot("dpkg", "--audit")).toBe("");
  expect(await inRoot("bramble", "version")).toContain(built.version);
  expect(await inRoot("docker", "--version")).toMatch(/^Docker version/);
});
