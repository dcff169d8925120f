/** A user of one namespace makes a BoardJob in Chromium, reads a job's results, and suspends and deletes it. */
import { expect, it } from "vitest";
import { jobsPath } from "#test/support/capabilities/board-jobs/sample-results.ts";
import { Browser, signIn } from "./browser.ts";
import { fillPages, openPage } from "./every-page.ts";
import { FixtureFleet, mayDoAll } from "./fixture-fleet.ts";
import { boardJobPages } from "./pages/board-job-pages.ts";

it("makes a job without YAML, shows results as text, and suspends and deletes a job", async () => {
  await using fixture = await FixtureFleet.open();
  await using browser = await Browser.open();
  await fillPages(fixture, boardJobPages);
  const { page, complaints } = await browser.page();
  await signIn(page, fixture.url, await fixture.token("farmer", mayDoAll, ["default"]));
  const read = (name: string) => fixture.https.fleet.get(`${jobsPath}/${name}`);
  const click = (name: string) => page.getByRole("button", { name, exact: true }).last().click();
  const open = async (name: string) => {
    for (const listed of boardJobPages.filter((each) => each.name === name)) await openPage(page, listed, "full");
  };

  const labels = { "pod-security.kubernetes.io/enforce": "privileged" };
  await fixture.https.fleet.send(
    "PATCH",
    "/api/v1/namespaces/default",
    { metadata: { labels } },
    "application/merge-patch+json",
  );
  await open("new-board-job");
  await page.route("**/feed/runs*", (route) => route.fulfill({ json: { boards: [] } }));
  await page.getByLabel("Command").fill("feed 'two bags'");
  await page.getByText("By label").click();
  await page.getByLabel("Label", { exact: true }).fill("role=pump");
  await click("Add volume");
  await page.getByLabel("Volume and path").fill("/srv/feed");
  await page.getByText("as in data:/data").first().waitFor();
  await page.getByLabel("Volume and path").fill("/srv/feed:/feed");
  await click("Create job");
  await page.getByText("No board is selected yet.").waitFor();
  expect((await read("feed")).body.spec).toMatchObject({
    schedule: "0 6 * * *",
    nodeSelector: { matchLabels: { role: "pump" } },
    template: { spec: { containers: [{ image: "farm/feeder:2", command: ["feed", "two bags"] }] } },
  });
  expect((await read("feed")).body.spec.template.spec.volumes).toMatchObject([{ hostPath: { path: "/srv/feed" } }]);

  const paths = [{ namespaces: ["default"], path: "/srv/feed", node: "pi-1" }];
  await page.route("**/overview", (route) =>
    route.fulfill({ json: { applications: [], attention: [], claims: [], paths } }),
  );
  await page.goto(`${fixture.url}#/storage`);
  await page.getByRole("row", { name: "/srv/feed" }).getByText("everything is lost with the board").waitFor();

  await open("board-job-runs");
  await page.getByRole("region", { name: "Run 6" }).getByText("<img src=x>").waitFor();
  await open("board-job");
  await page.getByRole("row", { name: "pi-4" }).getByText("offline; the runs are unknown").waitFor();
  await page.evaluate("location.hash = '#/board-jobs/default/feed'");
  await page.getByRole("heading", { name: "feed", level: 1 }).waitFor();
  expect(await page.getByRole("row", { name: "pi-4" }).count(), "the results of water").toBe(0);
  await open("board-job");
  await click("Suspend");
  await page.getByRole("button", { name: "Resume" }).waitFor();
  expect((await read("water")).body.spec.suspend).toBe(true);
  await click("Delete");
  await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
  await page.getByRole("table", { name: "Board jobs" }).getByText("feed").waitFor();
  expect((await read("water")).status).toBe(404);
  expect(complaints).toEqual([]);
});
