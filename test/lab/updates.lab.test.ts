/** Newer images from Debian's docker-registry reach a fleet by themselves, by a command and by a click. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { signIn } from "#test/dashboard/browser.ts";
import { file, makeImage, shellLayer } from "#test/support/capabilities/images/board/made-image.ts";
import { type DockerRegistry, registryPassword, startDockerRegistry } from "#test/support/docker-registry.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { openBrowser } from "./lab-browser.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { trustRegistry } from "./lab-registry.ts";
import { layUplink } from "./lab-uplink.ts";
import { MosquittoSub } from "./mosquitto-sub.ts";
import { removeLab } from "./remove-lab.ts";
import { sampleWorkload } from "./sample-manifests.ts";

const name = "test-updates";
const dataDir = boardPaths(name, "b1").bramble;
const patiently = { timeout: 150_000, interval: 2_000 };

describe("a Compose service with bramble.io/updates: patch", { tags: "long", timeout: 240_000 }, () => {
  let lab: Lab;
  let registry: DockerRegistry;
  let directory: string;

  const bramble = (line: string) => runCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
  const kubectl = (line: string) => lab.kubectl(line.split(" "));
  const applyFile = () => bramble(`apply -f ${join(directory, "compose.yaml")} -n default`);
  const readPhase = () => kubectl("get rolloutstate daemonset.app -o jsonpath={.status.phase}");

  /** Pushes an image that prints its version and then runs, unless it is broken. */
  async function push(tag: string, version = tag): Promise<void> {
    const rest = version === "broken" ? "exit 3" : "trap exit TERM; sleep 86400 & wait";
    await registry.upload(
      await makeImage([shellLayer(), [file("start", `echo ${version}; ${rest}`)]]),
      `farm/app:${tag}`,
    );
  }

  async function waitForVersion(version: string): Promise<void> {
    const readLogs = () => kubectl("logs -l app.kubernetes.io/name=app --tail=1").catch(String);
    await expect.poll(readLogs, patiently).toMatch(new RegExp(`^(${version}\\s*){3}$`));
  }

  async function openDashboardAccess(): Promise<{ readonly token: string; readonly url: string }> {
    const printed = await lab.on("b1")([brambleProgram, "dashboard", "--data-dir", dataDir]);
    return { token: printed.split("\n")[0] ?? "", url: /https:\/\/\S+/.exec(printed)?.[0] ?? "" };
  }

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "updates-"));
    await removeLab(name);
    lab = await upLab({ name, boards: 3, voters: 1, bramble: true, say: () => {} });
    registry = await startDockerRegistry({ ...(await layUplink(lab.record)), port: 5000 });
    await trustRegistry(lab, registry);
    await kubectl(
      `create secret docker-registry farm --docker-server=${registry.host} --docker-username=farm --docker-password=${registryPassword}`,
    );
    await kubectl('patch serviceaccount default -p {"imagePullSecrets":[{"name":"farm"}]}');
    const spec = { stages: [{ name: "all", waitSeconds: 5 }], deadlineSeconds: 30 };
    const policy = { apiVersion: "bramble.io/v1", kind: "RolloutPolicy", metadata: { name: "quick" }, spec };
    await lab.kubectl(["apply", "-f", "-"], JSON.stringify(policy));
    const deploy = { mode: "global", labels: { "bramble.io/updates": "patch", "bramble.io/rollout-policy": "quick" } };
    const app = { image: `${registry.host}/farm/app:1.0.9`, command: ["sh", "/start"], deploy };
    writeFileSync(join(directory, "compose.yaml"), JSON.stringify({ name: "farm", services: { app } }));
  }, 180_000);
  afterAll(async () => {
    await registry?.stop();
    await removeLab(name);
    rmSync(directory, { recursive: true });
  });

  it("runs a pushed patch release on all boards by itself, also after the old file is applied again", async () => {
    await push("1.0.9");
    await applyFile();
    await waitForVersion("1.0.9");
    expect(await bramble("image updates --check")).toMatch(/daemonset\/app +app +\S+:1\.0\.9 +patch +- +Up to date/);
    await push("1.0.10");
    await push("2.0.0");
    await bramble("image updates --check");
    await waitForVersion("1.0.10");
    await applyFile();
    expect(await kubectl("get daemonset app -o jsonpath={..image}")).toContain(":1.0.10@sha256:");
  });

  it("undoes a broken release, which stays out, and only reports a major one", async () => {
    await push("1.0.11", "broken");
    await bramble("image updates --check");
    await expect.poll(readPhase, patiently).toBe("Undone");
    await waitForVersion("1.0.10");
    const printed = await bramble("image updates --check");
    expect(printed).toMatch(/:1\.0\.10 +patch +2\.0\.0 +Available: a major version is never taken automatically/);
    expect(printed).toMatch(/1\.0\.11 +Undone: it was undone, and is not tried again/);
    await expect(bramble("image update daemonset/app")).rejects.toThrow("To take it, add --to 2.0.0");
    await expect(bramble("image update daemonset/app --to 1.0.11")).rejects.toThrow("it was undone");
    expect(await readPhase()).toBe("Undone");
  });

  it("shows the major release in a topic", async () => {
    const { token } = await openDashboardAccess();
    const filter = `bramble/${name}/telemetry/v1/namespaces/default/workloads/daemonsets/app`;
    const host = boardNamed(lab.record, "b1").address;
    const sub = new MosquittoSub({ host, caFile: join(dataDir, "pki", "ca.crt"), user: "test", token, filter });
    onTestFinished(() => sub.close());
    await expect
      .poll(() => JSON.parse(sub.latest(filter)?.payload ?? "{}").updates, patiently)
      .toMatchObject([{ container: "app", installed: "1.0.10", latest: "2.0.0" }]);
  });

  it("leaves it to one command, or one click, to update a workload with notify", async () => {
    for (const tag of ["3.0.0", "3.0.1", "4.0.0"]) await push(tag);
    await kubectl(`create deployment tool --replicas=0 --image=${registry.host}/farm/app:3.0.0`);
    await kubectl("annotate deployment tool bramble.io/updates=notify");
    await expect.poll(() => kubectl("get imageupdates"), patiently).toContain("4.0.0,3.0.1");
    expect(await bramble("image update deployment/tool")).toBe("deployment.apps/tool: app gets 3.0.1\n");

    const { token, url } = await openDashboardAccess();
    await using browser = await openBrowser(lab);
    const { page } = await browser.page();
    page.setDefaultTimeout(60_000);
    await signIn(page, url, token);
    await page.getByRole("link", { name: /^Image updates: \d/ }).click();
    await page
      .locator("section", { has: page.getByRole("link", { name: "tool", exact: true }) })
      .getByRole("button", { name: "Update to 4.0.0" })
      .click();
    await page.getByRole("button", { name: "Update", exact: true }).click();
    await expect
      .poll(() => kubectl("get deployment tool -o jsonpath={..image}"), patiently)
      .toContain(":4.0.0@sha256:");
  });

  it("undoes the update of a database with its data, or offers that if it had been Ready", async () => {
    // Each version notes its start and its end.
    const pushDatabase = async (tag: string, then: string) => {
      const start = `echo ${tag} >> /data/log; trap 'sleep 1; echo end >> /data/log; exit' TERM; ${then}`;
      await registry.upload(await makeImage([shellLayer(), [file("start", start)]]), `farm/db:${tag}`);
    };
    const serve = "echo > /ready; sleep 86400 & wait";
    const expectLog = (log: string) =>
      expect.poll(() => kubectl("exec deployment/db -- cat /data/log").catch(String), patiently).toBe(log);
    await pushDatabase("1.0.0", serve);
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Mi" } } };
    const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "data" }, spec };
    const database = sampleWorkload("Deployment", "db", {
      board: "b2",
      annotations: { "bramble.io/updates": "patch" },
      container: {
        image: `${registry.host}/farm/db:1.0.0`,
        command: ["sh", "/start"],
        volumeMounts: [{ name: "data", mountPath: "/data" }],
        readinessProbe: { exec: { command: ["cat", "/ready"] }, periodSeconds: 1 },
      },
      pod: {
        terminationGracePeriodSeconds: 10,
        volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
      },
    });
    for (const object of [claim, database]) await lab.kubectl(["apply", "-f", "-"], JSON.stringify(object));
    await kubectl("rollout status deployment/db");

    await pushDatabase("1.0.1", "exit 3");
    await bramble("image updates --check");
    await expectLog("1.0.0\nend\n1.0.0\n");
    expect(await bramble("volume trash list")).toMatch(/default +data +b2 .* other data replaced it/);

    await expect
      .poll(() => kubectl("get rolloutstate deployment.db -o jsonpath={.status.phase}"), patiently)
      .toBe("Undone");
    await kubectl("annotate deployment db --overwrite bramble.io/updates=notify");
    await pushDatabase("1.0.2", serve);
    await bramble("image updates --check");
    await bramble("image update deployment/db");
    await expectLog("1.0.0\nend\n1.0.0\nend\n1.0.2\n");
    await kubectl("rollout status deployment/db");
    await bramble("rollout undo deployment/db");
    await expectLog("1.0.0\nend\n1.0.0\nend\n1.0.2\nend\n1.0.0\n");
    await expect.poll(() => bramble("image updates"), patiently).toContain("its data stayed");
    await bramble(/`bramble (volume .*?)`/.exec(await bramble("image updates"))?.[1] ?? "");
    await expectLog("1.0.0\nend\n1.0.0\nend\n1.0.0\n");
  });

  it("does not repeat a Compose script after docker system prune", async () => {
    await push("0.1.0");
    const path = join(directory, "compose.import.yaml");
    const script = {
      image: `${registry.host}/farm/app:0.1.0`,
      command: ["sh", "-c", "echo run >> /data/runs; cat /data/runs"],
      volumes: ["runs:/data"],
    };
    writeFileSync(path, JSON.stringify({ name: "import", services: { script }, volumes: { runs: {} } }));
    await bramble(`apply -f ${path} -n default`);
    const readPod = (path: string) => kubectl(`get pods -l app.kubernetes.io/name=script -o jsonpath={..${path}}`);
    await expect.poll(() => readPod("terminated.reason"), patiently).toBe("Completed");
    const id = await readPod("terminated.containerID");
    const onBoard = lab.on(await readPod("nodeName"));
    expect(await onBoard(["docker", "system", "prune", "--force"])).toContain(id.replace("docker://", ""));
    // A repeated script would have started by the time that another pod has run.
    await kubectl(`run later --restart=Never --image=${script.image} --command -- sh -c exit`);
    await expect.poll(() => kubectl("get pod later -o jsonpath={.status.phase}"), patiently).toBe("Succeeded");
    expect(await readPod("terminated.containerID")).toBe(id);
  });
});
