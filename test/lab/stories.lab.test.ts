/** One short story for each capability, on one fleet. `-t NAME` plays the story of that capability alone. */

import { readdirSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { testEngine } from "#test/support/test-engine.ts";
import { describeFleet } from "./describe-fleet.ts";
import { type Lab, upLab } from "./lab.ts";
import { removeLab } from "./remove-lab.ts";
import { applicationsStory } from "./stories/applications.ts";
import { backupsStory } from "./stories/backups.ts";
import { boardJobsStory } from "./stories/board-jobs.ts";
import { boardSettingsStory } from "./stories/board-settings.ts";
import { bridgesStory } from "./stories/bridges.ts";
import { composeStory } from "./stories/compose.ts";
import { demoStory } from "./stories/demo.ts";
import { deployStory } from "./stories/deploy.ts";
import { devicesStory } from "./stories/devices.ts";
import { historyStory } from "./stories/history.ts";
import { imagesStory } from "./stories/images.ts";
import { ingressStory } from "./stories/ingress.ts";
import { installStory } from "./stories/install.ts";
import { monitoringStory } from "./stories/monitoring.ts";
import { namesStory } from "./stories/names.ts";
import { remoteAccessStory } from "./stories/remote-access.ts";
import { rolloutsStory } from "./stories/rollouts.ts";
import { prepareSitesStory, sitesStory } from "./stories/sites.ts";
import { sourcesStory } from "./stories/sources.ts";
import { theftStory } from "./stories/theft.ts";
import { updatesStory } from "./stories/updates.ts";
import { upgradesStory } from "./stories/upgrades.ts";
import { volumesStory } from "./stories/volumes.ts";
import { termOf } from "./voter-metrics.ts";

type Stories = Readonly<Record<string, (lab: Lab) => Promise<void>>>;

/** These leave the boards' programs, links and power alone. Several run at a time, the longest first. */
const sideBySide: Stories = {
  monitoring: monitoringStory,
  backups: backupsStory,
  volumes: volumesStory,
  rollouts: rolloutsStory,
  updates: updatesStory,
  devices: devicesStory,
  "sites, preparation": prepareSitesStory,
  bridges: bridgesStory,
  "board-jobs": boardJobsStory,
  "board-settings": boardSettingsStory,
  applications: applicationsStory,
  compose: composeStory,
  deploy: deployStory,
  sources: sourcesStory,
  images: imagesStory,
  ingress: ingressStory,
  names: namesStory,
  history: historyStory,
  "remote-access": remoteAccessStory,
};

/** These disturb the fleet, or need the processor for themselves. From the theft on, it has two voters. */
const inTurn: Stories = {
  demo: demoStory,
  sites: sitesStory,
  upgrades: upgradesStory,
  theft: theftStory,
  install: installStory,
};

/** Another name lets two checkouts run this file at once. */
const name = process.env["BRAMBLE_TEST_LAB"] ?? "test-stories";
let lab: Lab;

function declareStories(stories: Stories): void {
  for (const [capability, story] of Object.entries(stories)) {
    it(capability, async ({ onTestFailed }) => {
      onTestFailed(async () => console.error(`The fleet after '${capability}' failed:\n${await describeFleet(lab)}`));
      await story(lab);
    });
  }
}

it("every capability has a story", () => {
  const capabilities = readdirSync(new URL("../../src/capabilities", import.meta.url));
  const titles = Object.keys({ ...sideBySide, ...inTurn });
  expect(capabilities.filter((capability) => !titles.includes(capability))).toEqual([]);
});

describe("three boards", () => {
  beforeAll(async () => {
    await removeLab(name);
    lab = await upLab({
      name,
      boards: 3,
      voters: 3,
      bramble: true,
      engines: [testEngine, "b3=podman"],
      // A board confirms a version in the last eighth of its trial, which a busy machine must not miss.
      package: { version: "1.0.0", trialSeconds: 32 },
      say: () => {},
    });
  });
  afterAll(() => removeLab(name));

  describe("side by side", { concurrent: true }, () => {
    let term: number;
    beforeAll(async () => {
      term = await termOf(lab);
      expect(term).toBeGreaterThan(0);
    });
    afterAll(async () => {
      if ((await termOf(lab)) !== term)
        expect.fail(`An undisturbed fleet held an election:\n${await describeFleet(lab)}`);
    });
    declareStories(sideBySide);
  });

  describe("in turn", () => declareStories(inTurn));
});
