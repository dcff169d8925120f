/** `bramble label` on a group of boards. */
import { expect, it } from "vitest";
import { KioskFleet } from "#test/support/cli/kiosk-fleet.ts";

it("goes on after a board that fails, and names each such board", async () => {
  await using fleet = await KioskFleet.open(3);
  const { code, out, err } = await fleet.start("label board b2 b9 b3 shop=north").ended;
  expect([code, out]).toEqual([1, "node/b3 not labeled\n"]);
  expect(err.split("\n")).toEqual([
    "node/b2 failed: 'shop' already has a value (south): replace it with --overwrite",
    'node/b9 failed: nodes "b9" not found',
    expect.stringContaining("failed on 2 of 3"),
    "",
  ]);
});

it("says that a selector matches no board", async () => {
  await using fleet = await KioskFleet.open(1);
  expect(await fleet.start("label board -l shop=west ring=canary").ended).toEqual({
    code: 0,
    out: "",
    err: "No objects match, so nothing was changed.\n",
  });
});
