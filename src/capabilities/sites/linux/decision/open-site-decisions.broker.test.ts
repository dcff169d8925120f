import { randomInt } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { Clock } from "#lib/clock.ts";
import { seededRandom } from "#lib/random.ts";
import type { SharedContext } from "#platform/board/board-part.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { address, TestFleet } from "#test/support/platform/mqtt/test-fleet.ts";
import { openSiteDecisions } from "./open-site-decisions.ts";

const speed = 5;
const fastClock: Clock = {
  now: () => systemClock.now(),
  monotonicMs: () => systemClock.monotonicMs() * speed,
  after: (delayMs, action) => systemClock.after(delayMs / speed, action),
};
const spec = { podUid: "pod", epoch: 1, holder: "b1", standby: "b2", deciders: ["b1", "b2"], followers: [] };
/** The boards' ranges are on loopback, apart from those of other runs. */
const network = `127.${randomInt(100, 250)}`;

/** Returns a function that starts a process of the board, always with the same data directory. */
async function createBoard(fleet: TestFleet, node: string) {
  const path = await mkdtemp(join(tmpdir(), "bramble-decisions-"));
  onTestFinished(() => rm(path, { recursive: true }));
  const view = { node: (name: string) => ({ spec: { podCIDR: `${network}.${name.slice(1)}.0/24` } }) };
  const context = {
    ...partContext(fastClock),
    node,
    address,
    random: seededRandom(1),
    desired: { slice: { value: { view } } },
    board: { directory: { path }, credentials: { current: await fleet.board(node), onChange: () => () => {} } },
  } as unknown as SharedContext;
  return async () => {
    const site = await openSiteDecisions(context, { onChange: () => {} });
    site.update([{ spec, canTakeOver: true, hasClaims: true, endpoint: { address: "10.42.1.7", isReady: true } }]);
    return site;
  };
}

it("takes over from a board that has shut down, and both boards remember that", { timeout: 90_000 }, async () => {
  const fleet = await TestFleet.create();
  const startHolder = await createBoard(fleet, "b1");
  const startStandby = await createBoard(fleet, "b2");
  let holder = await startHolder();
  let standby = await startStandby();
  onTestFinished(() => Promise.all([holder.stop(), standby.stop()]).then(() => {}));
  const ready = { podUid: "pod", epoch: 1, holder: "b1" };
  await expect.poll(() => standby.decisions.get("pod")?.report).toEqual(ready);
  expect(standby.decisions.get("pod")).toMatchObject({ verdict: "stop", endpoint: { address: "10.42.1.7" } });

  // The kernel still answers on loopback, so only the holder's last question allows the takeover.
  await holder.announceStop(["pod"]);
  await holder.stop();
  await expect.poll(() => standby.decisions.get("pod")?.verdict, { timeout: 60_000 }).toBe("run");
  await standby.stop();
  standby = await startStandby();
  expect(standby.decisions.get("pod")).toMatchObject({ verdict: "run", report: { holder: "b2" } });

  holder = await startHolder();
  expect(holder.decisions.get("pod")?.verdict).toBe("wait");
  await expect.poll(() => holder.decisions.get("pod")).toMatchObject({ verdict: "stop", report: { holder: "b2" } });
});
