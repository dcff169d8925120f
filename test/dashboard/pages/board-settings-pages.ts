/** The pages of BoardSettings, with the settings `shops`. */
import {
  makeHaltedStatus,
  makeSettings,
  sampleKey,
  settingsPath,
} from "#test/support/capabilities/board-settings/sample-settings.ts";
import type { ListedPage } from "../every-page.ts";
import type { FixtureFleet } from "../fixture-fleet.ts";

export const shopsSpec = {
  timeZone: "Europe/Berlin",
  wifi: [{ ssid: "Shop", secretName: "shop-wifi", secretKey: "psk" }],
  sshKeys: [{ user: "pi", keys: [sampleKey] }],
  interfaces: { i2c: true },
  config: { metered: true, logLevel: "debug" },
  trialSeconds: 300,
};

async function fill(fixture: FixtureFleet, boards: readonly string[]): Promise<void> {
  const settings = await fixture.create(settingsPath, makeSettings("shops", shopsSpec));
  await fixture.setStatus(`${settingsPath}/shops`, settings, makeHaltedStatus(boards));
}

export const boardSettingsPages: readonly ListedPage[] = [
  { name: "board-settings-list", hash: "#/board-settings", fill },
  { name: "board-settings", hash: "#/board-settings/-/shops", fill },
  {
    name: "edit-board-settings",
    hash: "#/board-settings/-/shops/edit",
    fill,
    async prepare(page) {
      await page.getByLabel("Time servers").fill("ntp.example.org");
      await page.getByRole("list", { name: "Planned changes" }).waitFor();
    },
  },
];
