/**
 * What Compose services write to their image's `VOLUME`, on a board with Docker and one with Podman.
 *
 * @module-tag long
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { messageOf } from "#lib/errors.ts";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { busyboxFiles, ownArchitecture, writeImage } from "#scripts/write-image.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-compose-volumes";
const boards = ["b1", "b2"];
const soon = { timeout: 180_000, interval: 1_000 };
let scratch = "";
let lab: Lab;

const kubectl = (line: string) => lab.kubectl(line.split(" ")).then((out) => out.trim());
const bramble = (line: string) => runTool([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const shell = (service: string, line: string) => lab.kubectl(["exec", `deployment/${service}`, "--", "sh", "-c", line]);
const notes = (service: string) => shell(service, "echo $VERSION $(cat /data/notes)").then((out) => out.trim());
const containers = () => kubectl("get pods -o jsonpath={..containerStatuses[*].containerID}");

/** Its program fails when it finds the file `/tmp/crash`, and removes that at its next start. */
const service = (board: string, image: string) =>
  `{image: "${image}", user: "999", command: [sh, -c, "rm -f /tmp/crash; until [ -e /tmp/crash ]; do sleep 1; done; exit 1"], stop_grace_period: 1s, deploy: {placement: {constraints: [node.hostname == ${board}]}}}`;

async function crash(service: string): Promise<void> {
  // The container may end before the command does.
  await shell(service, "touch /tmp/crash").catch(() => {});
  await expect.poll(() => shell(service, "ls /tmp"), soon).toBe("");
}

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-compose-"));
  await removeLab(name);
  lab = await upLab({
    name,
    boards: 2,
    voters: 1,
    bramble: true,
    engines: ["b2=podman"],
    shared: [scratch],
    say: () => {},
  });
  const files = [
    ...busyboxFiles(["sh", "sleep", "cat", "touch", "rm", "ls", "tar", "sync"]),
    { name: "tmp/", mode: 0o1777 },
    { name: "data/", mode: 0o700, owner: 999 },
    { name: "data/notes", mode: 0o600, owner: 999, content: "seed\n" },
  ];
  for (const version of [1, 2]) {
    const path = join(scratch, `${version}.tar`);
    const config = { Env: ["PATH=/bin", `VERSION=${version}`], Volumes: { "/data": {} } };
    await writeImage(path, { name: `store:${version}`, architecture: ownArchitecture, createdBy: name, files, config });
    await lab.load(path);
  }
}, 600_000);
afterAll(async () => {
  await removeLab(name);
  rmSync(scratch, { recursive: true, force: true });
});

it("says how to save what a service without claims has written", { timeout: 600_000 }, async () => {
  const folder = join(scratch, "wiki");
  changeFiles(folder, { "compose.yaml": `services: {wiki: ${service("b2", "store:1")}}` });
  // Without the project's label, the leader gives the pod no claims.
  const manifests = await runTool([brambleProgram, "convert", "-n", "default", "-f", folder]);
  await lab.kubectl(["create", "-f", "-"], manifests.replaceAll("bramble.io/compose-project:", "project:"));
  await expect.poll(() => shell("wiki", "echo old >>/data/notes"), soon).toBe("");
  const before = await containers();
  await kubectl("label deployment wiki bramble.io/compose-project=default.wiki");
  await expect.poll(() => kubectl("describe pods"), soon).toContain("VOLUME /data is in no claim");
  const status = () => lab.on("b1")([brambleProgram, "status"]).catch(messageOf);
  await expect.poll(status, soon).toContain("has data that is lost when the pod is replaced");
  expect(await containers()).toBe(before);
  await crash("wiki");
  expect(await notes("wiki")).toBe("1 seed old");

  const archive = join(scratch, "data.tar");
  const [, save] = /`bramble (exec .*?)`/.exec(await kubectl("describe pods")) ?? [];
  await runTool(["sh", "-c", `KUBECONFIG=${lab.kubeconfig} ${brambleProgram} ${save}`], { cwd: scratch });
  await kubectl("delete pods --all");
  await expect.poll(() => notes("wiki"), soon).toBe("1 seed");
  await bramble(`volume restore ${await kubectl("get pvc -o jsonpath={..metadata.name}")} ${archive}`);
  await kubectl("set image deployment/wiki wiki=store:2");
  await expect.poll(() => notes("wiki"), soon).toBe("2 seed old");
});

it("keeps it across a crash, a power cut and a newer image", { timeout: 600_000 }, async () => {
  const apply = (image: string) => {
    const services = boards.map((board) => `  on-${board}: ${service(board, image)}\n`);
    changeFiles(scratch, { "shop/compose.yaml": `services:\n${services.join("")}` });
    return bramble(`apply -n default -f ${join(scratch, "shop")}`);
  };
  const all = () => Promise.all(boards.map((board) => notes(`on-${board}`)));
  await apply("store:1");
  for (const board of boards) {
    await expect.poll(() => shell(`on-${board}`, `echo ${board} >>/data/notes && sync`), soon).toBe("");
    await crash(`on-${board}`);
  }
  for (const board of boards) await lab.kill(board);
  for (const board of boards) await lab.start(board);
  await expect.poll(all, soon).toEqual(["1 seed b1", "1 seed b2"]);
  await apply("store:2");
  await expect.poll(all, soon).toEqual(["2 seed b1", "2 seed b2"]);
  expect(await bramble("volume status")).toContain("on-b2-data-");
});
