import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import type { TokenRequest } from "#protocol/board-link.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { passTime, passTimeUntil } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";

const volume = {
  name: "kube-api-access-x",
  projected: { sources: [{ serviceAccountToken: { path: "token", expirationSeconds: 1000 } }] },
};
const container = {
  name: "main",
  image: "busybox:test",
  volumeMounts: [{ name: volume.name, mountPath: "/var/run/secrets/kubernetes.io/serviceaccount", readOnly: true }],
};
const pod = podObject("web", { containers: [container], volumes: [volume], serviceAccountName: "robot" });

describe("the tokens of a board's pods", () => {
  let clock: VirtualClock;
  let board: TestBoard;
  let asked: TokenRequest[];
  let canGrant: boolean;

  beforeEach(async () => {
    clock = new VirtualClock();
    asked = [];
    canGrant = true;
    const engine = new SimulatedRuntime({ clock, images: ["busybox:test"], registry: () => false });
    board = await TestBoard.make(engine, clock);
    board.voter.grant = (request) => {
      asked.push(request);
      const { id, expirationSeconds } = request;
      if (!canGrant) return { type: "refused", id, why: "not now" };
      const iat = Math.floor(clock.nowMs() / 1000);
      const claims = JSON.stringify({ iat, exp: iat + expirationSeconds });
      const token = `${asked.length}.${Buffer.from(claims).toString("base64url")}.signature`;
      return { type: "granted", id, token };
    };
    board.voter.put(nodeObject, pod);
    await board.startAgent();
  });
  afterEach(() => board.remove());

  const tokenFile = () => join(board.dataDir, "pods/uid-web/volumes/kube-api-access-x/token");
  const token = async () => (await readFile(tokenFile(), "utf8").catch(() => "none")).split(".")[0];
  const running = () => eventually("the pod runs", () => board.voter.status("web")?.["phase"] === "Running");
  const shown = (expected: string) => eventually(`token ${expected}`, async () => (await token()) === expected);

  it("are asked for once, for the pod's own account, and replaced at 80 % of their life", async () => {
    board.voter.connect();
    await running();
    expect(await token()).toBe("1");
    expect(asked).toEqual([
      {
        id: expect.any(String),
        namespace: "default",
        name: "web",
        uid: "uid-web",
        serviceAccount: "robot",
        audience: "",
        expirationSeconds: 1000,
      },
    ]);
    await passTime(clock, 799_000);
    expect(asked).toHaveLength(1);
    await passTime(clock, 1_000);
    await shown("2");
    expect(board.store.writes).toBe(1);
  });

  it("stay while the board is cut off, and are replaced when it is back", async () => {
    board.voter.connect();
    await running();
    board.voter.disconnect();
    await passTime(clock, 2_000_000);
    expect(await token()).toBe("1");
    board.voter.connect();
    await passTimeUntil(clock, 1_000, "the token is replaced", async () => (await token()) === "2");
  });

  it("are known again after a restart of the agent", async () => {
    board.voter.connect();
    await running();
    await board.stopAgent();
    await board.startAgent();
    board.voter.connect();
    await passTime(clock, 700_000);
    expect(asked).toHaveLength(1);
    await passTime(clock, 100_000);
    await shown("2");
  });

  it("hold up no pod: it starts without, and finds its token when there is one", async () => {
    canGrant = false;
    board.voter.connect();
    await running();
    expect(await token()).toBe("none");
    canGrant = true;
    await passTimeUntil(clock, 1_000, "the token is there", async () => (await token()) !== "none");
  });

  it("are replaced at once when the voter's clock is set forward", async () => {
    board.voter.connect();
    await running();
    board.voter.sendTime(clock.nowMs() + 6 * 3_600_000);
    await shown("2");
  });

  it("come as soon as a voter is there", async () => {
    canGrant = false;
    board.voter.connect();
    await running();
    board.voter.disconnect();
    canGrant = true;
    board.voter.connect();
    await shown("2");
  });
});
