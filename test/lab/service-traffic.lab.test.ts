/**
 * Clients of a Service lose no request while its pods, the boards' bramble and the fleet's leader change.
 *
 * @module-tag long
 */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { z } from "zod";
import { eventually } from "#test/support/lib/eventually.ts";
import { brambleProcess } from "./bramble-process.ts";
import { podsOf } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { leaderOf } from "./leader.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-traffic";
const requestsASecond = 50;
const program = fileURLToPath(new URL("steady-client.ts", import.meta.url));
let lab: Lab;

/** Ends at once when it is asked to: what is still sent to it afterwards is refused. */
const server = `echo here > /www/index.html; trap 'kill $!; exit' TERM; httpd -f -p 8080 -h /www & wait`;
const web = {
  apiVersion: "v1",
  kind: "List",
  items: [
    {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "web" },
      spec: {
        replicas: 6,
        selector: { matchLabels: { app: "web" } },
        template: {
          metadata: { labels: { app: "web" } },
          spec: {
            containers: [
              {
                name: "web",
                image: "bramble/hello:1",
                command: ["sh", "-c", server],
                readinessProbe: { httpGet: { port: 8080, path: "/" }, periodSeconds: 1 },
              },
            ],
          },
        },
      },
    },
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "web" },
      spec: { selector: { app: "web" }, ports: [{ port: 80, targetPort: 8080 }] },
    },
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "sticky" },
      spec: { selector: { app: "web" }, sessionAffinity: "ClientIP", ports: [{ port: 80, targetPort: 8080 }] },
    },
  ],
};

/** The image has no Node: the client runs with this machine's, and the libraries that it needs. */
function client(of: string, board: string, host: string) {
  const mounts = {
    client: { hostPath: dirname(program), mountPath: "/client" },
    node: { hostPath: dirname(process.execPath), mountPath: "/node" },
    lib: { hostPath: "/usr/lib", mountPath: "/lib" },
    lib64: { hostPath: "/usr/lib64", mountPath: "/lib64" },
  };
  const command = ["/node/node", "/client/steady-client.ts", `http://${host}/`, `${requestsASecond}`];
  const volumeMounts = Object.entries(mounts).map(([volume, { mountPath }]) => ({
    name: volume,
    mountPath,
    readOnly: true,
  }));
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: of },
    spec: {
      nodeName: board,
      terminationGracePeriodSeconds: 1,
      containers: [{ name: "client", image: "bramble/hello:1", command, volumeMounts }],
      volumes: Object.entries(mounts).map(([volume, { hostPath }]) => ({ name: volume, hostPath: { path: hostPath } })),
    },
  };
}

const countsSchema = z.object({ sent: z.number(), answered: z.number(), failed: z.number() });

/** What a client has counted so far, and what it says of the requests that failed. */
async function countsOf(pod: string) {
  // Its board may be on the way to another voter.
  const log = await eventually(`the log of ${pod}`, () => lab.kubectl(["logs", pod]), 60_000);
  const lines = log.split("\n").filter((line) => line.startsWith("{"));
  const counts = lines.flatMap((line) => countsSchema.safeParse(JSON.parse(line)).data ?? []).at(-1);
  return {
    ...(counts ?? { sent: 0, answered: 0, failed: 0 }),
    failures: lines.filter((line) => line.includes("error")),
  };
}

const clients = ["by-address", "by-name"];
const readyPods = async () => (await podsOf(lab, "web")).filter(({ ready }) => ready).length;

const isRolledOut = () =>
  waitUntil("the Deployment is rolled out", 180_000, async () => {
    const status = await lab.kubectl(["rollout", "status", "deployment/web", "--watch=false"]);
    return status.includes("successfully rolled out");
  });

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 3, bramble: true, say: () => {} });
  await lab.kubectl(["apply", "-f", "-"], JSON.stringify(web));
  await isRolledOut();
  const address = await lab.kubectl(["get", "service", "web", "-o", "jsonpath={.spec.clusterIP}"]);
  const items = [client("by-address", "b2", address), client("by-name", "b3", "web")];
  await lab.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await lab.kubectl(["wait", "--for=condition=Ready", ...clients.map((pod) => `pod/${pod}`), "--timeout=60s"]);
  await waitUntil("both clients are answered", 60_000, async () => {
    const counts = await Promise.all(clients.map(countsOf));
    return counts.every(({ answered }) => answered > requestsASecond);
  });
});
afterAll(() => removeLab(name));

/** Every request that was sent while `change` ran, and for some seconds after, is answered. */
async function losesNothing(change: () => Promise<unknown>): Promise<void> {
  const allCounts = () => Promise.all(clients.map(countsOf));
  const before = await allCounts();
  await change();
  const sent = (await allCounts()).map((counts) => counts.sent + requestsASecond);
  await waitUntil("what was sent is answered, or has failed", 60_000, async () =>
    (await allCounts()).every(({ answered, failed }, index) => answered + failed >= (sent[index] ?? 0)),
  );
  const after = await allCounts();
  expect(after.map(({ failures }, index) => failures.slice(before[index]?.failures.length))).toEqual([[], []]);
}

describe("a Service that is asked a hundred times a second loses no request", () => {
  it("in a rolling update of its six pods", () =>
    losesNothing(async () => {
      await lab.kubectl(["set", "env", "deployment/web", "RELEASE=2"]);
      await isRolledOut();
    }));

  it("while it is scaled to 2, to 8 and back", () =>
    losesNothing(async () => {
      for (const replicas of [2, 8, 2, 6]) {
        await lab.kubectl(["scale", "deployment/web", `--replicas=${replicas}`]);
        await waitUntil(`${replicas} pods are ready`, 60_000, async () => (await readyPods()) === replicas);
      }
    }));

  // The clients' boards have Debian 12 and 13, whose nft list the rules that a restarted bramble finds in different forms.
  it("while bramble restarts on every board, after which a changed Service reaches the kernel", () =>
    losesNothing(async () => {
      await stickyAnswersAt(80);
      for (const { name: board } of lab.record.boards) {
        await restart(board, "SIGTERM");
      }
      await moveStickyTo(81);
    }));

  it("while the fleet's leader is lost, and in a rolling update under the next one", () =>
    losesNothing(async () => {
      const leader = await leaderOf(lab);
      await restart(leader, "SIGKILL");
      await waitUntil("another board leads", 60_000, async () => (await leaderOf(lab)) !== leader);
      // A board that is connected may still wait for its voter to catch up, and would not hear that pods end.
      await moveStickyTo(82);
      await lab.kubectl(["set", "env", "deployment/web", "RELEASE=3"]);
      await isRolledOut();
    }));
});

/** Returns when the boards of both clients have followed the change. */
async function moveStickyTo(port: number): Promise<void> {
  const patch = JSON.stringify([{ op: "replace", path: "/spec/ports/0/port", value: port }]);
  await lab.kubectl(["patch", "service", "sticky", "--type=json", "--patch", patch]);
  await stickyAnswersAt(port);
}

async function stickyAnswersAt(port: number): Promise<void> {
  for (const pod of clients) {
    const ask = () =>
      lab.kubectl(["exec", pod, "--", "busybox", "timeout", "3", "wget", "-qO-", `http://sticky:${port}/`]);
    expect(await eventually(`port ${port} of sticky answers ${pod}`, ask, 30_000)).toBe("here\n");
  }
}

async function restart(board: string, signal: NodeJS.Signals): Promise<void> {
  const before = brambleProcess(name, board);
  process.kill(before, signal);
  await eventually(`bramble runs on ${board} again`, () => brambleProcess(name, board) !== before, 60_000);
  const ask = () => lab.kubectl(["get", "--raw", `/api/v1/nodes/${board}/proxy/healthz`]);
  await eventually(`${board} is connected`, ask, 60_000);
}
