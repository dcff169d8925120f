/** Every page of the dashboard, with the data that fills it. The accessibility test and `scripts/screenshots.ts` use it. */

import type { Page } from "playwright-core";
import type { FixtureFleet } from "./fixture-fleet.ts";
import { fillReport, fillThermometer, openVariableForm } from "./pages/application-pages.ts";
import { backupAnswers, fillBackups, fillInSchedule } from "./pages/backup-pages.ts";
import { boardJobPages } from "./pages/board-job-pages.ts";
import { boardListPages } from "./pages/board-list-pages.ts";
import { boardPages, fillBrowsers } from "./pages/board-pages.ts";
import { boardSettingsPages } from "./pages/board-settings-pages.ts";
import { fillDeployOffers, fillInDeployForm } from "./pages/deploy-pages.ts";
import { filesHash, fillFiles } from "./pages/files-pages.ts";
import {
  fillBridges,
  fillMesh,
  fillProblems,
  fillServices,
  fillUpgrade,
  noSitesAnswers,
  sitesAnswers,
} from "./pages/fleet-pages.ts";
import { fillNight, longName } from "./pages/history-pages.ts";
import { fillImages, fillReceiverForm, fillReceivers, fillUpdates, imagesAnswers } from "./pages/images-pages.ts";
import { askToDelete, fillHandbook, handbookHash } from "./pages/project-pages.ts";
import { enterRepository, fillSources, previewMistake } from "./pages/source-pages.ts";
import { waitingPages } from "./pages/waiting-pages.ts";
import { sampleFleet } from "./sample-fleet.ts";

export interface ListedPage {
  /** The name for `--only`, and of the page's sheet. */
  readonly name: string;
  readonly hash: string;
  /** Adds topics and objects to the sample fleet, which all pages share. Pages may name the same function. */
  readonly fill?: (fixture: FixtureFleet, boards: readonly string[]) => Promise<void> | void;
  /** The full page's answers to requests that only real boards or a leader can answer, by path. */
  readonly answers?: Readonly<Record<string, unknown>>;
  readonly emptyAnswers?: Readonly<Record<string, unknown>>;
  /** Runs when the full page is open, for example to fill in a form and wait for its preview. */
  readonly prepare?: (page: Page) => Promise<void>;
}

export const everyPage: readonly ListedPage[] = [
  // The list of boards comes first, so that the problems of other pages are added to its boards.
  ...boardListPages,

  // Fleet
  { name: "fleet", hash: "#/fleet", fill: fillProblems },
  { name: "add-board", hash: "#/add-board" },
  { name: "sites", hash: "#/sites", answers: sitesAnswers, emptyAnswers: noSitesAnswers },
  { name: "upgrade", hash: "#/upgrade", fill: fillUpgrade },
  { name: "browsers", hash: "#/devices", fill: fillBrowsers },

  // Boards and access
  ...boardPages,
  ...boardSettingsPages,
  ...waitingPages,

  // Applications
  { name: "applications", hash: "#/workloads", fill: fillProblems },
  { name: "pods", hash: "#/pods", fill: fillProblems },
  { name: "pod", hash: "#/pods/default/zigbee-bridge-7d9f8c6b5-x2k4q/log", fill: fillProblems },
  { name: "pod-events", hash: "#/pods/default/zigbee-bridge-7d9f8c6b5-x2k4q/events", fill: fillProblems },

  // One application, and its configuration
  { name: "application", hash: "#/workloads/default/daemonsets/thermometer", fill: fillThermometer },
  { name: "project", hash: handbookHash, fill: fillHandbook },
  { name: "project-deletion", hash: handbookHash, fill: fillHandbook, prepare: askToDelete },
  { name: "service", hash: "#/workloads/default/deployments/store", fill: fillHandbook },
  { name: "cron-job", hash: "#/workloads/default/cronjobs/weekly-report", fill: fillReport, prepare: openVariableForm },
  { name: "configmaps", hash: "#/configmaps", fill: fillThermometer },
  { name: "configmap", hash: "#/configmaps/default/climate", fill: fillThermometer },
  { name: "secrets", hash: "#/secrets", fill: fillThermometer },
  { name: "secret", hash: "#/secrets/default/uplink", fill: fillThermometer },

  // Deploying
  { name: "deploy", hash: "#/deploy", fill: fillDeployOffers, prepare: fillInDeployForm },
  { name: "apply", hash: "#/apply" },
  { name: "compose", hash: "#/deploy/compose" },
  { name: "yaml", hash: "#/deploy/yaml" },
  { name: "edit", hash: "#/apply/default/deployments/greeter", fill: fillSources, prepare: previewMistake },
  { name: "sources", hash: "#/sources", fill: fillSources },
  { name: "new-source", hash: "#/sources/new", prepare: enterRepository },

  ...boardJobPages,

  // Images and alerts
  { name: "images", hash: "#/images", fill: fillImages, answers: imagesAnswers },
  { name: "updates", hash: "#/updates", fill: fillUpdates },
  {
    name: "update",
    hash: "#/workloads/default/deployments/wiki",
    fill: fillUpdates,
    prepare: (page) => page.getByRole("button", { name: "Update to 1.27.3" }).click(),
  },
  { name: "alerts", hash: "#/alerts", fill: fillReceivers },
  { name: "add-receiver", hash: "#/alerts/new", prepare: fillReceiverForm },
  { name: "change-receiver", hash: "#/alerts/change/phone", fill: fillReceivers },

  // Network
  { name: "services", hash: "#/services", fill: fillServices },
  { name: "ingresses", hash: "#/ingresses", fill: fillServices },
  { name: "mesh", hash: "#/mesh", fill: fillMesh },
  { name: "bridges", hash: "#/bridges", fill: fillBridges },

  // Data
  { name: "storage", hash: "#/storage", fill: fillBackups },
  { name: "claim", hash: "#/storage/shop/wiki", fill: fillBackups },
  { name: "claim-files", hash: filesHash, fill: fillFiles, prepare: (page) => page.getByText("config/").waitFor() },
  {
    name: "claim-file",
    hash: `${filesHash}/config/settings.yaml`,
    fill: fillFiles,
    prepare: (page) => page.getByLabel("Content", { exact: true }).waitFor(),
  },
  { name: "application-data", hash: "#/workloads/shop/deployments/till", fill: fillBackups },
  { name: "backups", hash: "#/backups", fill: fillBackups, answers: backupAnswers },
  { name: "new-schedule", hash: "#/backups/new", prepare: fillInSchedule },
  { name: "change-schedule", hash: "#/backups/change/nightly", fill: fillBackups, answers: backupAnswers },
  { name: "restore", hash: "#/backups/restore/shop/orders", fill: fillBackups, answers: backupAnswers },

  // Attention, history and settings
  { name: "history", hash: "#/history", fill: fillNight },
  { name: "board-history", hash: `#/history/boards/${longName}`, fill: fillNight },
  { name: "long-board", hash: `#/boards/${longName}`, fill: fillProblems },
  { name: "long-application", hash: `#/workloads/${longName}/deployments/${longName}`, fill: fillProblems },
  { name: "settings", hash: "#/settings" },
  { name: "attention", hash: "#/attention", fill: fillProblems },
];

/** The window sizes of a laptop, a tablet and a phone. */
export const windowSizes = [
  { width: 1280, height: 860 },
  { width: 820, height: 860 },
  { width: 390, height: 800 },
] as const;

/** Gives the fleet the boards from `pi-1` on, the DaemonSet `hello`, and the data of these pages. */
export async function fillPages(fixture: FixtureFleet, pages: readonly ListedPage[], boards = 6): Promise<void> {
  const { nodes } = sampleFleet(fixture, boards, 2 * boards);
  for (const fill of new Set(pages.map((page) => page.fill))) await fill?.(fixture, nodes);
}

/** Opens the page in a browser that is signed in, and waits until its content is there. */
export async function openPage(page: Page, listed: ListedPage, state: "empty" | "full"): Promise<void> {
  await page.unrouteAll();
  // Closes a question that the previous page has left open.
  await page.keyboard.press("Escape");
  for (const [path, json] of Object.entries((state === "full" ? listed.answers : listed.emptyAnswers) ?? {})) {
    await page.route(
      (url) => url.pathname === path,
      (route) => route.fulfill({ json }),
    );
  }
  await page.evaluate(`location.hash = ${JSON.stringify(listed.hash)}`);
  await waitUntilUnchanged(page);
  await page.getByRole("heading", { level: 1 }).waitFor();
  if (state === "full" && listed.prepare !== undefined) {
    await listed.prepare(page);
    await waitUntilUnchanged(page);
  }
}

/** Waits until no element has been added for a moment and no part is loading. A list that is loading forever fails. */
async function waitUntilUnchanged(page: Page): Promise<void> {
  await page.evaluate("globalThis.__elements = undefined");
  const isUnchanged = () => {
    // This function runs in the browser, whose types the tests do not have.
    const browser = globalThis as unknown as BrowserGlobals;
    const before = browser.__elements;
    browser.__elements = browser.document.querySelectorAll("main *").length;
    return (
      before === browser.__elements && browser.document.querySelectorAll(".loading, [aria-busy=true]").length === 0
    );
  };
  await page.waitForFunction(isUnchanged, undefined, { polling: 150 });
}

interface BrowserGlobals {
  __elements?: number;
  readonly document: { querySelectorAll(selector: string): { readonly length: number } };
}
