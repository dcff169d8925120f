/**
 * The everyday tasks of a fleet's owner, in Chromium on two real boards, without a terminal or YAML.
 *
 * @module-tag long
 */
import { afterAll, beforeAll } from "vitest";
import type { Browser } from "#test/dashboard/browser.ts";
import { describeAlertTasks } from "./dashboard-tasks/alert-tasks.ts";
import { describeApplicationTasks } from "./dashboard-tasks/application-tasks.ts";
import { describeBackupTasks } from "./dashboard-tasks/backup-tasks.ts";
import { describeBoardTasks } from "./dashboard-tasks/board-tasks.ts";
import { describeDeployTasks } from "./dashboard-tasks/deploy-tasks.ts";
import { Owner } from "./dashboard-tasks/owner.ts";
import { describeSourceTasks } from "./dashboard-tasks/source-tasks.ts";
import { describeUpdateTasks } from "./dashboard-tasks/update-tasks.ts";
import { upLab } from "./lab.ts";
import { openBrowser } from "./lab-browser.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-tasks";

let browser: Browser;
let owner: Owner;

beforeAll(async () => {
  await removeLab(name);
  const lab = await upLab({ name, boards: 2, voters: 1, bramble: true, say: () => {} });
  browser = await openBrowser(lab);
  owner = await Owner.signIn(lab, browser);
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await removeLab(name);
});

describeDeployTasks(() => owner);
describeSourceTasks(() => owner);
describeApplicationTasks(() => owner);
describeUpdateTasks(() => owner);
describeAlertTasks(() => owner);
describeBackupTasks(() => owner);
// These come last, because they reboot the voter and remove the other board.
describeBoardTasks(() => owner);
