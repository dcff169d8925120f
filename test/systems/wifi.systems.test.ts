/** A system like Raspberry Pi OS Lite joins a lab's fleet over Wi-Fi, and plays `wifi-story.ts`. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, it } from "vitest";
import { upLab } from "#test/lab/lab.ts";
import { removeLab } from "#test/lab/remove-lab.ts";
import { prepareSystem } from "./prepare-system.ts";
import { releaseFor } from "./release-disk.ts";
import type { System } from "./systems.ts";
import { openWifiHome, type WifiHome } from "./wifi-home.ts";
import { wifiStory } from "./wifi-story.ts";
import { wifiSystem } from "./wifi-system.ts";

const labName = "wifi";
const scratch = mkdtempSync(join(tmpdir(), "bramble-wifi-"));
let home: WifiHome | undefined;
let hasFailed = false;

beforeAll(async () => {
  const laptop: System = { ...wifiSystem, architecture: process.arch === "arm64" ? "arm64" : "amd64" };
  const [release, prepared] = await Promise.all([
    releaseFor([wifiSystem, laptop], join(scratch, "release")),
    prepareSystem(wifiSystem),
  ]);
  const lab = await upLab({ name: labName, boards: 1, voters: 1, bramble: true, say: () => {} });
  home = await openWifiHome(lab, prepared, release, scratch);
});

afterAll(async () => {
  await home?.[Symbol.asyncDispose]();
  await removeLab(labName);
  rmSync(scratch, { recursive: true, force: true });
});

it.each(Object.entries(wifiStory))("%s", async (_, step) => {
  // It would only wait for its deadline.
  if (hasFailed || home === undefined) throw new Error("not tried, because an earlier step failed");
  hasFailed = true;
  await step(home);
  hasFailed = false;
});
