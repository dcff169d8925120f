/**
 * Compose projects that release 0.9.0 applied, with its command and from a source: the upgrade, and then `bramble compose`.
 *
 * @module-tag long
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { makeBuild, ownBuild, programOf } from "./lab-builds.ts";
import { lastRelease } from "./last-release.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-compose-project";
const soon = { timeout: 120_000, interval: 2_000 };
let scratch = "";
let lab: Lab;

const kubectl = (line: string) => lab.kubectl(line.split(" ")).then((out) => out.trim());
const listContainers = () => kubectl("get pods -A -o jsonpath={..containerStatuses[*].containerID}");
/** Runs a command in the project's folder, and returns its output together with its warnings. */
const bramble = (line: string, program = brambleProgram) =>
  runTool(["sh", "-c", `KUBECONFIG=${lab.kubeconfig} ${program} ${line} 2>&1`], { cwd: join(scratch, "shop") });

/** The lines that the service has written to its volume: one for each start. */
const countStarts = async (place: string) =>
  (await kubectl(`exec ${place} -- cat /data/starts`)).match(/^start$/gm)?.length;
const askWeb = () =>
  lab.kubectl([
    ..."exec -n shop deployment/till -- sh -c".split(" "),
    "busybox timeout 3 wget -qO- http://web:8080/ || echo failed",
  ]);
const readCondition = () => kubectl("get manifestsource home -o jsonpath={.status.conditions[0].message}");

const web = "  web: {image: bramble/hello:1, restart: always, stop_grace_period: 1s}\n";
const composeFile = (service: string, others = "") => `services:
${others}  ${service}:
    image: bramble/hello:1
    command: [sh, -c, "echo start >>/data/starts; echo begun $$(cat /data/starts); exec sleep 9999"]
    volumes: [data:/data, /var/tmp:/board]
    networks: [back]
    ulimits: {nofile: 1024}
    restart: always
    stop_grace_period: 1s
networks: {back: {internal: true}}
volumes: {data: }
`;

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-compose-"));
  await removeLab(name);
  const { commit } = lastRelease;
  lab = await upLab({ name, boards: 1, voters: 1, bramble: true, builds: { b1: commit }, say: () => {} });
  changeFiles(scratch, {
    "shop/compose.yaml": composeFile("till", web),
    "source/wiki/compose.yaml": composeFile("wiki"),
  });
  await bramble("apply -f compose.yaml", programOf(await makeBuild(commit)));
  await kubectl("create serviceaccount deployer");
  await kubectl("create rolebinding deployer --clusterrole=edit --serviceaccount=default:deployer");
  const spec = { folder: join(scratch, "source"), serviceAccountName: "deployer", intervalSeconds: 5 };
  const source = { apiVersion: "bramble.io/v1", kind: "ManifestSource", metadata: { name: "home" }, spec };
  await lab.kubectl(["apply", "-f", "-"], JSON.stringify(source));
}, 600_000);
afterAll(async () => {
  await removeLab(name);
  rmSync(scratch, { recursive: true, force: true });
});

it("keeps pods and data through the upgrade", { timeout: 400_000 }, async () => {
  await expect.poll(async () => (await listContainers()).split(" "), soon).toHaveLength(3);
  const before = await listContainers();
  await lab.install("b1", ownBuild);
  await expect.poll(readCondition, soon).toContain("wiki stays as it was applied");
  await expect.poll(() => countStarts("-n shop deployment/till"), soon).toBe(1);
  expect(await countStarts("deployment/wiki")).toBe(1);
  expect(await listContainers()).toBe(before);
});

it("converts the project again at its next apply", { timeout: 400_000 }, async () => {
  await bramble("apply -f compose.yaml");
  await expect.poll(() => countStarts("-n shop deployment/till"), soon).toBe(2);
  await expect.poll(askWeb, soon).toContain("failed");
});

it("changes the source's project once a person accepts that", { timeout: 400_000 }, async () => {
  const [, command = ""] = /run: bramble (.*accept=\w+)/.exec(await readCondition()) ?? [];
  // The project mounts a host path, which the source's account may do only in a trusted namespace.
  await kubectl("label namespace default pod-security.kubernetes.io/enforce=privileged");
  await kubectl(command);
  await expect.poll(() => countStarts("deployment/wiki"), soon).toBe(2);
  await expect.poll(readCondition, soon).toMatch(/is applied: (?!.*stays as)/);
});

it("restarts, stops and removes the project, whose logs and data stay", { timeout: 400_000 }, async () => {
  const followed = bramble("compose logs -f till");
  await bramble("compose restart till");
  await expect.poll(() => countStarts("-n shop deployment/till"), soon).toBe(3);
  await bramble("compose stop");
  expect(await followed).toContain("till | begun start start");
  await expect.poll(() => bramble("compose logs till"), soon).toContain("till | begun start start start");
  await bramble("compose down");
  expect(await kubectl("get pods -n shop -o name")).toBe("");
  await bramble("compose up -d --wait");
  await expect.poll(() => countStarts("-n shop deployment/till"), soon).toBe(4);
});

it("does not report the empty claim that keeps a service on its board as data", { timeout: 200_000 }, async () => {
  expect(await kubectl("get pvc -n shop -o name")).toContain("same-board");
  const status = await bramble("volume status");
  expect(status).toMatch(/shop +data +b1 .* everything/);
  expect(status).not.toContain("same-board");
});
