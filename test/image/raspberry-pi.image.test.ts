/** Cards for the Raspberry Pi with the real U-Boot, boot script, kernel and initramfs, and a tiny root, under QEMU. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, it, type TestContext } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { counterOffsetsBytes, layoutOf } from "#scripts/image/layout.ts";
import { type Recipe, readRecipe } from "#scripts/image/recipe.ts";
import { type PiModel, pi3, pi4, startPi } from "./emulated-pi.ts";
import { imagesDirectory } from "./image-work.ts";
import { makeTinyCard, type TinyBoard, writeSlotB } from "./tiny-board.ts";
import { bootsIn } from "./virtual-board.ts";

const slots = "/usr/lib/bramble-image/slots";
const gpsReceiver = "$GPGGA,123519,4807.038,N,01131.000,E,1,08,0.9,545.4,M,46.9,M,,*47\r\n".repeat(2_000);
const scratch = mkdtempSync(join(tmpdir(), "bramble-pis-"));
afterAll(() => rmSync(scratch, { recursive: true }));

it.concurrent.for([
  { name: "pi-3", model: pi3 },
  { name: "pi-4", model: pi4 },
])("$name boots with bytes on its serial pins, and again after a panic", async ({ name, model }, context) => {
  const { expect } = context;
  const recipe = small(readRecipe(name));
  await makeTinyCard(recipe, join(scratch, name));
  const board = await powerOn(name, model, recipe, context);
  board.typeOnSecondLine(gpsReceiver);
  expect(bootsIn(await board.booted())).toEqual(["A"]);
  expect(await board.run("readlink /dev/bramble/disk")).toMatch(/\/dev\/mmcblk\d/);

  // Slot B is empty, so U-Boot must count both tries on the card before it returns.
  await board.run(`${slots} set-primary B; sync`);
  board.typeOnSecondLine(gpsReceiver);
  board.type("exit 1\n");
  await board.until("Kernel panic");
  expect(bootsIn(await board.booted())).toEqual(["B on trial", "B on trial", "A"]);
});

it.concurrent("a card with the first released boot partition takes today's system", async (context) => {
  const { expect } = context;
  const today = small(readRecipe("pi-3"));
  if (today.boot.method !== "raspberry-pi") throw new Error("pi-3 is started by the Pi's firmware");
  const released: Recipe = { ...today, boot: { ...today.boot, uBoot: "rpi_3" } };
  const at = (name: string) => join(scratch, "released", name);
  await makeTinyCard(released, at(""));
  await makeTinyCard(today, at("today"));
  await writeSlotB(today, at("today"), at("image"));
  const script = join(import.meta.dirname, "../fixtures/released-card/boot.cmd");
  await runCommand(["mkimage", "-A", "arm64", "-T", "script", "-C", "none", "-d", script, at("boot.scr")]);
  const bootPartition = `${at("image")}@@${layoutOf(released).partitions[0].offsetBytes}`;
  await runCommand(["mcopy", "-o", "-i", bootPartition, at("boot.scr"), "::"]);
  const trial = "bramble_slot=A\nbramble_trial=open\nbramble_tries=2\n";
  await runCommand(["mkenvimage", "-s", "4096", "-p", "0", "-o", at("counter"), "-"], trial);
  for (const offset of counterOffsetsBytes) {
    await runCommand(["dd", `if=${at("counter")}`, `of=${at("image")}`, `seek=${offset / 512}`, "conv=notrunc"]);
  }

  const board = await powerOn("released", pi3, released, context);
  expect(bootsIn(await board.booted())).toEqual(["B on trial"]);
  expect(await board.run(`cat /etc/version; ${slots} set-state B good; ${slots} show`)).toMatch(/today\nB none$/);
});

function small(recipe: Recipe): Recipe {
  return { ...recipe, trialSeconds: 3_600, partitions: { ...recipe.partitions, rootMib: 64, dataMib: 96 } };
}

async function powerOn(name: string, model: PiModel, recipe: Recipe, context: TestContext): Promise<TinyBoard> {
  const log = join(imagesDirectory, `${name}.console.log`);
  mkdirSync(imagesDirectory, { recursive: true });
  writeFileSync(log, "");
  const board = await startPi(model, recipe, join(scratch, name, "image"), log);
  context.onTestFinished(() => board.cutPower());
  return board;
}
