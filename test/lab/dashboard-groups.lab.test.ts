/**
 * An owner takes a new version of an application, and then of Bramble, to some boards first and to others later.
 *
 * @module-tag long
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { type Browser, signIn } from "#test/dashboard/browser.ts";
import { askForSignIn } from "./dashboard-tasks/owner.ts";
import { type Lab, upLab } from "./lab.ts";
import { openBrowser } from "./lab-browser.ts";
import { writeProgram } from "./lab-package.ts";
import { addLabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";
import { sampleWorkload } from "./sample-manifests.ts";

const name = "test-groups";
const patiently = { timeout: 120_000, interval: 1_000 };

let lab: Lab;
let user: Awaited<ReturnType<typeof addLabUser>>;
let browser: Browser;
let page: Page;
let url: string;

beforeAll(async () => {
  await removeLab(name);
  const installed = { version: "1.0.0", trialSeconds: 32 };
  lab = await upLab({ name, boards: 3, voters: 1, bramble: true, package: installed, say: () => {} });
  user = await addLabUser(lab, "shop");
  await user.create(sampleWorkload("DaemonSet", "till"));
  await user.readyPods(3);
  const link = await askForSignIn(lab);
  ({ url } = link);
  browser = await openBrowser(lab);
  ({ page } = await browser.page());
  await signIn(page, url, link.token);
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await removeLab(name);
});

it("makes stages with the form, watches the canary, and approves the rest", async () => {
  await user.bramble("label board b3 ring=canary");
  await page.goto(`${url}#/workloads/${user.namespace}/daemonsets/till`);
  await page.getByRole("button", { name: "Change the stages of till" }).click();
  await page.getByLabel("Policy", { exact: true }).selectOption("New stages…");
  await page.getByLabel("Board labels").first().fill("ring=canary");
  await page.getByLabel("Wait in seconds").first().fill("2");
  await page.locator("button[type=submit][aria-disabled=false]").click();
  await page.getByText("The stages of till are saved.").waitFor();
  await expect.poll(() => user.bramble("get rolloutstates -n shop"), patiently).toContain("till");

  await user.bramble("set env -n shop daemonset/till CURRENCY=EUR");
  await page.getByRole("button", { name: "Approve" }).waitFor(patiently);
  await expect
    .poll(() => page.locator(".stage h3, .tile-group a").allTextContents(), patiently)
    .toEqual(["Stage canary passed, 1 of 1 updated", "b3 new", "Stage rest not begun", "b1 old", "b2 old"]);
  expect(await user.bramble("rollout status -n shop daemonset/till --watch=false")).toContain(
    "Boards run hello:1 (earlier settings) on 2, hello:1 on 1\n",
  );
  await page.getByRole("button", { name: "Approve" }).click();
  await page.getByText("complete", { exact: true }).waitFor(patiently);
  expect(await user.bramble("top nodes")).toMatch(/DISK% +TEMP\nb1 .*Mi +\d+% +\d+% /);
});

it("upgrades a ticked board with the release that the fleet has kept for it", async () => {
  const version = "1.1.0";
  mkdirSync(join(user.folder, "release"));
  writeProgram(join(user.folder, `release/bramble-linux-${process.arch}`), version);
  await user.bramble("release keygen farm");
  await user.bramble(`release sign release --key farm.key --as ${version}`);
  await user.bramble("upgrade trust farm.pub");
  expect(await user.bramble("upgrade --to release --board b1")).toContain(`1 of 3 boards run ${version}`);

  await page.goto(`${url}#/boards`);
  await page.reload();
  await page.getByLabel("Tick b3").check();
  await page.getByRole("button", { name: "Upgrade", exact: true }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Upgrade" }).click();
  await page.getByText(`The upgrade of 1 board to ${version} is requested.`).waitFor();
  await expect
    .poll(() => user.bramble("get upgrades"), patiently)
    .toContain(`2 of 3 boards run ${version}; skipped: b2`);
  expect(await user.kubectl("get node b3")).toContain(`+bramble.${version}`);
});
