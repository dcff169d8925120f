/**
 * Names on three boards while bramble, links and resolvers come and go.
 *
 * @module-tag long
 */
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { brambleProcess } from "./bramble-process.ts";
import { podsOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-names";
const boards = ["b1", "b2", "b3"];
const sample = join(import.meta.dirname, "../../config/samples/hello-daemonset.yaml");
const service = "hello.default.svc.cluster.local";
/** A second pod on b3 beside that of the sample, and a Service in front of each. */
const besides = {
  apiVersion: "v1",
  kind: "List",
  items: [
    {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "pantry", labels: { app: "pantry" } },
      // It stays bound to a board that is lost, as pods of DaemonSets do.
      spec: {
        nodeName: "b3",
        tolerations: [{ operator: "Exists" }],
        containers: [{ name: "pantry", image: "bramble/hello:1" }],
      },
    },
    ...["hello", "pantry"].map((app) => ({
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: app },
      spec: { selector: { app }, ports: [{ port: 80, targetPort: 8080 }] },
    })),
  ],
};
/** Ten times a second; prints what was no answer, and how many were asked. */
const askAgainAndAgain = (seconds: number) => `
  end=$(($(busybox date +%s) + ${seconds})); asked=0
  while [ $(busybox date +%s) -lt $end ]; do
    nslookup -type=a ${service} 2>&1 | busybox grep -q '^Address: 10.43' || echo failed
    asked=$((asked + 1)); sleep 0.1
  done
  echo "asked $asked"`;
let lab: Lab;

/** Runs a shell in a pod of the board, that of the sample unless another is named. */
async function inPod(board: string, script: string, container = "hello"): Promise<string> {
  const filter = `label=bramble.io/container=${container}`;
  const [id = ""] = (await lab.docker(board, "ps", "--quiet", "--filter", filter)).split("\n");
  return lab.docker(board, "exec", id, "sh", "-c", script);
}

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 3, bramble: true, say: () => {} });
  await lab.kubectl(["apply", "-f", sample]);
  await lab.kubectl(["apply", "-f", "-"], JSON.stringify(besides));
  await podsOn(lab, "hello", boards);
  await podsOn(lab, "pantry", ["b3"]);
});
afterAll(() => removeLab(name));

describe("names on a board", () => {
  it("are answered without one failure while bramble is killed, and killed again", async () => {
    const answers = inPod("b2", askAgainAndAgain(20));
    for (let round = 0; round < 2; round += 1) {
      const killed = brambleProcess(name, "b2");
      process.kill(killed, "SIGKILL");
      await waitUntil("bramble runs again", 30_000, () => {
        try {
          return brambleProcess(name, "b2") !== killed;
        } catch {
          return false;
        }
      });
    }
    const said = (await answers).trim().split("\n");
    expect(said).toEqual([expect.stringMatching(/^asked \d{2,}$/)]);
  });

  it("reach pods that run when the board has another resolver", async () => {
    // The board itself, where nobody answers.
    const { address } = boardNamed(lab.record, "b2");
    await lab.on("b2")(["sh", "-c", `printf 'search orchard.example\\nnameserver ${address}\\n' > /etc/resolv.conf`]);
    await waitUntil("the pod has the board's search list", 30_000, async () =>
      (await inPod("b2", "cat /etc/resolv.conf")).includes("cluster.local orchard.example\n"),
    );
    expect(await inPod("b2", `nslookup -type=a ${service}`)).toContain("Address: 10.43.");
  });
});

describe("a board that loses its link and its power, with no leader in reach", () => {
  /** Where a Service and its pod on b3 were before. */
  const places = new Map<string, { readonly pod: string; readonly urls: readonly string[] }>();

  beforeAll(async () => {
    for (const app of ["hello", "pantry"]) {
      const pod = (await podsOn(lab, app, app === "hello" ? boards : ["b3"])).find(({ board }) => board === "b3");
      const clusterIp = await lab.kubectl(["get", "service", app, "-o", "jsonpath={.spec.clusterIP}"]);
      const urls = [`http://${app}`, `http://${clusterIp}`, `http://${pod?.address}:8080`];
      places.set(app, { pod: pod?.name ?? "", urls });
    }
    await lab.unplug("b3");
    await lab.kill("b3");
    await lab.start("b3");
    await waitUntil("the fleet misses the board", 60_000, async () =>
      / NotReady /.test(await lab.kubectl(["get", "node", "b3"])),
    );
    for (const container of places.keys()) {
      await waitUntil(`${container} is back`, 90_000, async () =>
        (await inPod("b3", "echo here", container).catch(() => "")).includes("here"),
      );
    }
  });

  it.each([
    ["hello", "pantry"],
    ["pantry", "hello"],
  ])("has its pod %s find its pod %s by the Service's name, its address and the pod's own", async (from, to) => {
    const { pod = "", urls = [] } = places.get(to) ?? {};
    for (const url of urls) {
      await waitUntil(`${from} finds ${to} at ${url}`, 30_000, async () =>
        (await inPod("b3", `busybox timeout 5 wget -qO- ${url}`, from).catch(() => "")).includes(`hello from ${pod} `),
      );
    }
  });

  it("says that names outside the fleet cannot be answered, and leaves nobody waiting", async () => {
    await waitUntil("the name server gives up", 30_000, async () =>
      (await inPod("b3", "nslookup -type=a www.example.org || true")).includes("SERVFAIL"),
    );
  });

  it("has its pods as they are when the link is back", async () => {
    await lab.plug("b3");
    await podsOn(lab, "hello", boards);
    expect((await podsOn(lab, "pantry", ["b3"])).map(({ name }) => name)).toEqual(["pantry"]);
  });
});
