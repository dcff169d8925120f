/**
 * What clients of a Service notice when a board with some of its replicas loses its power.
 *
 * @module-tag long
 */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { podsOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { leaderOf } from "./leader.ts";
import { removeLab } from "./remove-lab.ts";
import { outageMs, requestsFromLan, requestsFromPod } from "./requests-from-pod.ts";
import { restoreFleet } from "./restore-fleet.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-board-loss";
const boards = ["b1", "b2", "b3"];
/** Boards find out by themselves in 2.5 s, which `npm run bench -- board-loss` measures. The fleet needs 6 s or more. */
const errorMsMax = 5_000;
const requestsASecondMin = 10;
const askSeconds = 15;
/** Boards that took an address together agree within a second or two. */
const agreeMs = 4_000;
let lab: Lab;

const daemonSet = (app: string) => ({
  apiVersion: "apps/v1",
  kind: "DaemonSet",
  metadata: { name: app },
  spec: {
    selector: { matchLabels: { app } },
    template: {
      metadata: { labels: { app } },
      spec: { terminationGracePeriodSeconds: 0, containers: [{ name: app, image: "bramble/hello:1" }] },
    },
  },
});
const service = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "web" },
  spec: { selector: { app: "web" }, ports: [{ port: 80, targetPort: 8080 }] },
};

beforeAll(async () => {
  await removeLab(name);
  // Nothing in Services depends on the default range.
  const initOptions = ["--service-cidr", "10.143.0.0/16"];
  lab = await upLab({ name, boards: 3, voters: 3, bramble: true, initOptions, say: () => {} });
  const items = [daemonSet("web"), daemonSet("client"), service];
  await lab.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await podsOn(lab, "client", boards);
});
afterAll(() => removeLab(name));

/** Every test finds a whole fleet. */
beforeEach(() => restoreFleet(lab, "web"));

describe("clients of a Service, in pods on other boards", () => {
  it.each(["a board that follows", "the leader"])(
    "see no more errors long before the fleet misses the board, when %s loses its power",
    async (which) => {
      const leader = await leaderOf(lab);
      const lost = which === "the leader" ? leader : (boards.find((board) => board !== leader) ?? "");
      const others = boards.filter((board) => board !== lost);
      const address = await lab.kubectl(["get", "service", "web", "-o", "jsonpath={.spec.clusterIP}"]);
      expect(address).toMatch(/^10\.143\./);
      const url = `http://${address}/nothing`;
      await waitUntil("every board leads to the Service", 30_000, async () => {
        const asking = await Promise.all(others.map((board) => requestsFromPod(lab, board, url, 1)));
        const requests = await Promise.all(asking.map(({ all }) => all));
        return requests.flat().every(({ answered }) => answered);
      });

      const asking = await Promise.all(others.map((board) => requestsFromPod(lab, board, url, askSeconds)));
      await lab.kill(lost);
      const seen = await Promise.all(asking.map(({ all }) => all));

      for (const requests of seen) {
        expect(requests.length).toBeGreaterThanOrEqual((askSeconds * requestsASecondMin) / 2);
        // A third of the requests went to that board.
        expect(requests.some(({ answered }) => !answered)).toBe(true);
        const errorMs = outageMs(requests);
        console.log(`errors for ${(errorMs / 1_000).toFixed(2)} s after the loss of ${which}`);
        expect(errorMs).toBeLessThanOrEqual(errorMsMax);
      }
    },
  );
});

/** The boards whose kernels answer for the address. */
async function holdersOf(address: string): Promise<readonly string[]> {
  const show = ["ip", "-brief", "-4", "address", "show", "dev", "bramble-lan"] as const;
  // A board that has never answered for an address has no such interface.
  const shown = await Promise.all(
    boards.map(async (board) =>
      lab
        .on(board)(show)
        .catch(() => ""),
    ),
  );
  return boards.filter((_, index) => shown[index]?.includes(`${address}/32`));
}

/** The first board that answers may yet give way to one that learns of the Service late, and takes the address, too. */
async function agreedHolderOf(address: string): Promise<string> {
  let holder: string | undefined;
  let sinceMs = 0;
  await waitUntil("one board answers for the address, and keeps it", 30_000, async () => {
    const holders = await holdersOf(address);
    const only = holders.length === 1 ? holders[0] : undefined;
    if (only !== holder) [holder, sinceMs] = [only, performance.now()];
    return holder !== undefined && performance.now() - sinceMs >= agreeMs;
  });
  return holder ?? "";
}

describe("a client on the LAN, of a Service with an address of its own there", () => {
  it("soon gets answers again when the board that answers loses its power", async () => {
    const address = lab.record.boards[0]?.address.replace(/\d+$/, "200") ?? "";
    const metadata = { name: "load-balancer", namespace: "kube-system" };
    const data = { addresses: `${address}-${address.replace(/\d+$/, "209")}` };
    await lab.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata, data }));
    await lab.kubectl(["patch", "service", "web", "--patch", '{"spec": {"type": "LoadBalancer"}}']);
    const holder = await agreedHolderOf(address);
    expect(await lab.kubectl(["get", "service", "web"])).toContain(` ${address} `);

    const { all } = await requestsFromLan(`http://${address}/nothing`, askSeconds);
    await lab.kill(holder);
    const answeredMs = (await all).filter(({ answered }) => answered).map(({ sentMs }) => sentMs);
    const gapsMs = answeredMs.slice(1).map((sentMs, index) => sentMs - (answeredMs[index] ?? 0));
    expect(answeredMs.length).toBeGreaterThanOrEqual((askSeconds * requestsASecondMin) / 2);
    console.log(`no answer for ${(Math.max(...gapsMs) / 1_000).toFixed(2)} s after the loss of the address's board`);
    expect(Math.max(...gapsMs)).toBeGreaterThan(500);
    expect(Math.max(...gapsMs)).toBeLessThanOrEqual(errorMsMax);
  });
});
