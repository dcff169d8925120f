/** The waiting list in Chromium: boards' own words, the form, Replace, and rights. */
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { ApiError } from "#api/api-error.ts";
import { boardRecordKey } from "#apiserver/joining/board-record.ts";
import { approvePath, denyPath, waitingListPath } from "#protocol/waiting-boards.ts";
import { FleetWithApproval } from "#test/support/apiserver/fleet-with-approval.ts";
import { Browser, signIn } from "./browser.ts";
import { FixtureFleet, mayDoAll, mayReadPods } from "./fixture-fleet.ts";
import { sampleFleet } from "./sample-fleet.ts";

let fixture: FixtureFleet;
let fleet: FleetWithApproval;
let browser: Browser;
let page: Page;

beforeAll(async () => {
  fixture = await FixtureFleet.open();
  fleet = await FleetWithApproval.open(fixture.https.fleet);
  browser = await Browser.open();
  sampleFleet(fixture, 3, 1);
  ({ page } = await browser.page());
  // The fixture has no voter to serve these requests, so they go straight to the waiting list.
  const operations = {
    [waitingListPath]: () => fleet.list(),
    [approvePath]: (body: unknown) => fleet.approve(body),
    [denyPath]: (body: { boards: unknown }) => fleet.deny(body.boards),
  };
  for (const [path, operation] of Object.entries(operations)) {
    await page.route(
      (url) => url.pathname === path,
      async (route) => {
        try {
          await route.fulfill({ json: await operation(route.request().postDataJSON()) });
        } catch (error) {
          if (!(error instanceof ApiError)) throw error;
          await route.fulfill({ status: error.code, json: error.toStatus() });
        }
      },
    );
  }
  await signIn(page, fixture.url, await fixture.token("administrator", mayDoAll));
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await fixture?.[Symbol.asyncDispose]();
});

const cardOf = (id: string) => page.getByRole("region", { name: `Board ${id}` });
const readLabels = async (node: string) => (await fleet.api.get(`/api/v1/nodes/${node}`)).body.metadata.labels;

it("shows boards' words as text, flags twins, and approves one with a name, a site and a label", async () => {
  const [board, twin] = [await fleet.newBoard("10000000abcd"), await fleet.newBoard("10000000abcd", "<b>Pi</b>")];
  for (const each of [board, twin]) await each.ask();
  await page.goto(`${fixture.url}#/waiting`);
  await cardOf(twin.id).getByText("<b>Pi</b>").waitFor();
  await cardOf(board.id).getByText("Another board gives the same serial number").waitFor();
  await cardOf(twin.id).getByRole("button", { name: "Deny" }).click();
  await cardOf(twin.id).getByText("denied").waitFor();
  expect(await twin.ask()).toEqual({ pending: "denied" });

  await cardOf(board.id).getByRole("button", { name: "Approve…" }).click();
  await page.getByLabel("Name", { exact: true }).fill("Shop Pi");
  await page.keyboard.press("Enter");
  await page.getByText("Enter a name of up to 63 lower-case letters").waitFor();
  await page.getByLabel("Name", { exact: true }).fill("till");
  await page.getByLabel("Site").fill("north shop");
  await page.getByRole("button", { name: "Add label" }).click();
  await page.getByLabel("Key").fill("role");
  await page.getByLabel("Value").fill("till");
  await page.getByRole("button", { name: "Approve", exact: true }).click();
  await page.getByText("The label bramble.io/site=north shop is not valid").waitFor();
  await page.getByLabel("Site").fill("north");
  await page.getByRole("button", { name: "Approve", exact: true }).click();
  await cardOf(board.id).getByText("approved as till").waitFor();
  await board.ask();
  expect(await readLabels("till")).toMatchObject({ "bramble.io/site": "north", role: "till" });
  await cardOf(board.id).waitFor({ state: "detached" });
});

it("replaces an offline board from its page", async () => {
  const status = { conditions: [{ type: "Ready", status: "Unknown" }] };
  await fleet.api.send("POST", "/api/v1/nodes", { metadata: { name: "pi-2", labels: { shop: "north" } }, status });
  const value = JSON.stringify({ publicKeySha256: "00" });
  await fleet.api.store.transact({ compares: [], mutations: [{ type: "put", key: boardRecordKey("pi-2"), value }] });
  fixture.say({ about: "node", node: "pi-2", what: "availability" }, "offline");
  const spare = await fleet.newBoard("spare");
  await spare.ask();
  await page.goto(`${fixture.url}#/boards/pi-2`);
  await page.getByRole("link", { name: "Replace" }).click();
  await page.getByText("bramble boards add USER@HOST --replaces pi-2").waitFor();
  await cardOf(spare.id).getByRole("button", { name: "Approve…" }).click();
  await page.getByRole("button", { name: "Replace pi-2" }).click();
  await cardOf(spare.id).getByText("replaces pi-2").waitFor();
  expect(await spare.ask()).toMatchObject({ node: "pi-2" });
  expect(await readLabels("pi-2")).toEqual({ shop: "north" });
});

it("shows the list only to administrators", async () => {
  const { page: other } = await browser.page();
  await signIn(other, fixture.url, await fixture.token("reader", mayReadPods));
  await other.goto(`${fixture.url}#/waiting`);
  await other.getByText("Only administrators see the boards that wait.").waitFor();
});
