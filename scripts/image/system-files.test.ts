import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { powerSavingRule } from "#doctor/checks/neighbours.ts";
import { recipesDirectory } from "./recipe.ts";

const inImage = (path: string) => join(recipesDirectory, "system", path);

it("an image switches Wi-Fi power saving off as the doctor does", () => {
  expect(readFileSync(inImage("usr/lib/udev/rules.d/70-bramble-wifi.rules"), "utf8")).toBe(powerSavingRule);
});

it("radio firmware from the boot partition gets the name that Debian's driver asks for, once", () => {
  const place = mkdtempSync(join(tmpdir(), "bramble-radio-"));
  onTestFinished(() => rmSync(place, { recursive: true }));
  const install = () => spawnSync(inImage("usr/lib/bramble-image/radio-firmware"), [place, place]).status;
  expect(install()).toBe(1);
  writeFileSync(join(place, "brcmfmac43436-sdio.bin"), "firmware");
  expect(install()).toBe(0);
  expect(readFileSync(join(place, "brcmfmac43430b0-sdio.bin"), "utf8")).toBe("firmware");
  expect(install()).toBe(1);
});
