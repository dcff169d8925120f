import { expect, it } from "vitest";
import { siteLabel } from "#api/board-labels.ts";
import type { ApiTransport } from "#api/exchange.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

const count = (month: string, images: number) => ({
  month,
  bytes: { images, fleet: 1, telemetry: 0, logs: 0, pods: 0, other: 0 },
});
const sites = { b1: "leeds", b2: "leeds", b3: "york", b10: "york" };
/** b3 has the stored form of earlier releases, and b10 is offline. */
const records = new Map<string, object>([
  ["b1", { ...count("2027-01", 10), otherMonths: [count("2026-12", 100)] }],
  ["b2", { ...count("2027-01", 20), otherMonths: [count("2031-05", 7), count("2026-12", 200)] }],
  ["b3", count("2027-01", 30)],
]);

async function uplink(options: string, answers: ReadonlyMap<string, object> = records) {
  const test = await TestApi.open();
  for (const [name, site] of Object.entries(sites))
    await test.send("POST", "/api/v1/nodes", { metadata: { name, labels: { [siteLabel]: site } } });
  const real = test.api.asTransport(administrator);
  const api: ApiTransport = {
    watch: (...given) => real.watch(...given),
    async request(request) {
      const body = answers.get(/(\w+)\/proxy\/uplink$/.exec(request.path)?.[1] ?? "");
      return body === undefined ? real.request(request) : { status: 200, body };
    },
  };
  const actions = { connect: async () => connectionTo(api) };
  return brambleCommand(`uplink ${options}`, { actions, nowMs: Date.UTC(2027, 0, 31) });
}

it("sums by site, and says how many boards each sum has", async () => {
  const { out, err } = await uplink("");
  expect(out).toMatch(/^leeds +2 of 2 +30 B .* 32 B\nyork +1 of 2 +30 B .* 31 B$/m);
  expect(out.match(/^b\d+/gm)).toEqual(["b1", "b2", "b3", "b10"]);
  expect(err).toContain("Warning: b10: ");
});

it("has the last month, in which a board without a count is unknown, not 0", async () => {
  const { out, err } = await uplink("--last-month -o csv=sites");
  expect(out.split("\n").slice(1)).toEqual(["leeds,2026-12,2,2,300,2,0,0,0,0,0,302,0", "york,,2,0,,,,,,,,,", ""]);
  expect(err).toContain("Warning: b3: it has no count for 2026-12");
});

it("says how many of a site's boards the named ones are", async () => {
  expect((await uplink("b1 b3")).out).toMatch(/^leeds +1 of 2 +10 B .*\nyork +1 of 2 +30 B /m);
  expect((await uplink("b1 -o csv=sites")).out.split("\n").slice(1)).toEqual([
    "leeds,2027-01,2,1,10,1,0,0,0,0,0,11,0",
    "",
  ]);
});

it("shows a board whose clock is in another month, but leaves it out of the sums", async () => {
  const { out, err } = await uplink("", new Map(records).set("b1", count("2031-05", 500)));
  expect(out).toMatch(/^b1 +2031-05 +500 B /m);
  expect(out).toMatch(/^together +50 B /m);
  expect(out).toMatch(/^leeds +1 of 2 +20 B /m);
  expect(err).toContain("Warning: b1: it counts for 2031-05, so the sums for 2027-01 leave it out");
});

it("keeps its list of boards as JSON", async () => {
  expect(JSON.parse((await uplink("b1 -o json")).out)).toEqual([
    { board: "b1", site: "leeds", ...count("2027-01", 10) },
  ]);
});
