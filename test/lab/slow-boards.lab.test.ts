/** Three voters like a Raspberry Pi 3 do ordinary work, and none of it looks like a fault to the fleet. */
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { nodeStatusSchema } from "#protocol/telemetry/node-telemetry.ts";
import type { Browser } from "#test/dashboard/browser.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { askForSignIn } from "./dashboard-tasks/owner.ts";
import { type HomeServers, openHomeServers } from "./home-servers.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { openBrowser } from "./lab-browser.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { MosquittoSub } from "./mosquitto-sub.ts";
import { OrdinaryWork } from "./ordinary-work.ts";
import { removeLab } from "./remove-lab.ts";
import { longestTurnMs, termOf } from "./voter-metrics.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-slow";
const boards = ["b1", "b2", "b3"];
/** The round that is under way then is finished. */
const workMs = repetitions({ usual: 0, long: 1_200, variable: "BRAMBLE_SLOW_SECONDS" }) * 1_000;
const lastRoundMsMax = 900_000;

let lab: Lab;
let home: HomeServers;
let sub: MosquittoSub;
let browser: Browser;

const statesOf = (board: string) =>
  sub.heard
    .filter(({ topic }) => topic.endsWith(`/${board}/status`))
    .map(({ payload }) => nodeStatusSchema.parse(JSON.parse(payload)).state);

/** Without an answer from the LAN's resolver, a pod's lookup rightly raises an alert. This one refuses every query. */
async function startResolver(): Promise<void> {
  const settings = `server:\ninterface: ${boardNamed(lab.record, "b1").address}\nchroot: ""\npidfile: ""\n`;
  const path = "/etc/unbound/lan.conf";
  await lab.on("b1")(["sh", "-ec", `cat >${path}; unbound -c ${path} >/dev/null 2>&1`], settings);
}

describe("three voters like a Pi 3", { tags: "long", timeout: workMs + lastRoundMsMax }, () => {
  beforeAll(async () => {
    await removeLab(name);
    lab = await upLab({ name, boards: 3, voters: 3, bramble: true, like: "pi-3", say: () => {} });
    await startResolver();
    home = await openHomeServers(lab);
    const receiver = ["alerts", "add", "webhook", `${home.webUrl}/alerts`];
    await runCommand([brambleProgram, ...receiver, "--kubeconfig", lab.kubeconfig]);
    sub = new MosquittoSub({
      host: boardNamed(lab.record, "b1").address,
      caFile: join(boardPaths(name, "b1").bramble, "pki/ca.crt"),
      user: "test",
      token: (await askForSignIn(lab)).token,
      filter: `bramble/${name}/telemetry/v1/nodes/+/status`,
    });
    await waitUntil("every board has a status", 60_000, () => boards.every((board) => statesOf(board).length > 0));
    browser = await openBrowser(lab);
  }, 600_000);
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await sub?.close();
    await home?.close();
    await removeLab(name);
  });

  it("do ordinary work with no election, no board called offline and no alert", async () => {
    const firstTerm = await termOf(lab);
    const begunAtMs = performance.now();
    const work = await OrdinaryWork.begin(lab, browser);
    const report = async (piece: string) => {
      const seconds = ((performance.now() - begunAtMs) / 1_000).toFixed(0);
      const elections = (await termOf(lab)) - firstTerm;
      const turnMs = (await longestTurnMs(lab)).toFixed(0);
      console.log(
        `slow boards: ${piece} after ${seconds} s; so far ${elections} elections, longest turn ${turnMs} ms of processor time`,
      );
    };
    do await work.round(report);
    while (performance.now() - begunAtMs < workMs);

    expect({
      elections: (await termOf(lab)) - firstTerm,
      offline: boards.filter((board) => statesOf(board).includes("offline")),
      alerts: home.alerts.map(({ title }) => title),
    }).toEqual({ elections: 0, offline: [], alerts: ["This is a test"] });
  });
});
