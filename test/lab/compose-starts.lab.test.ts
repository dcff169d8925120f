/**
 * The order of starts, one-shot services, health checks and hooks of a Compose project, with Docker and with Podman.
 *
 * @module-tag long
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { busyboxFiles, ownArchitecture, writeImage } from "#scripts/write-image.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-compose-starts";
/** Each board runs the project in a namespace of the board's name. */
const boards = ["b1", "b2"];
const soon = { timeout: 120_000, interval: 2_000 };
let scratch = "";
let lab: Lab;

/** Every service writes what it observes to a file of its name in the shared volume. */
const composeFile = (board: string) => `
x-common: &common
  image: plain:1
  volumes: [notes:/notes]
  deploy: {placement: {constraints: [node.hostname == ${board}]}}
services:
  vpn:
    <<: *common
    image: checked:1
    restart: always
    healthcheck: {start_period: 5m, start_interval: 1s}
    command: [sh, -c, "rm -f /notes/tunnel /tmp/up /tmp/crash; sleep 4; touch /notes/tunnel /tmp/up; until [ -e /tmp/crash ]; do sleep 1; done; exit 1"]
    stop_grace_period: 3s
  client:
    <<: *common
    network_mode: service:vpn
    depends_on: {vpn: {condition: service_healthy}}
    command:
      - sh
      - -c
      - |
        trap 'echo stop $$(grep -c eth0 /proc/net/dev) >>/notes/client; exit 0' USR1
        echo start $$(ls /notes/tunnel) $$(grep -c eth0 /proc/net/dev) >>/notes/client
        sleep 9999 & wait
    stop_signal: SIGUSR1
  seed:
    <<: *common
    command: [sh, -c, "echo run >>/notes/seed"]
  migrate:
    <<: *common
    command: [sh, -c, "test -e /notes/allow"]
  app:
    <<: *common
    user: "999"
    init: true
    command: [sleep, "9999"]
    depends_on: {migrate: {condition: service_completed_successfully}}
    post_start:
      - {command: [sh, -c, "echo $$(id -u) $$PWD $$WORD >/notes/app"], user: "0", working_dir: /tmp, environment: [WORD=hook]}
  optional:
    <<: *common
    command: [sh, -c, "echo run >/notes/optional"]
    depends_on: {migrate: {condition: service_completed_successfully, required: false}}
volumes: {notes: }
`;

const bramble = (line: string) => runTool([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const apply = (board: string) => bramble(`apply -f ${join(scratch, board)}`);
const shell = (board: string, line: string) =>
  lab.kubectl(["exec", "-n", board, "deployment/vpn", "-c", "vpn", "--", "sh", "-c", line]);

async function expectNotes(services: string, lines: readonly string[]): Promise<void> {
  for (const board of boards)
    await expect.poll(() => shell(board, `cd /notes; cat ${services}`), soon).toBe(`${lines.join("\n")}\n`);
}

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-compose-"));
  await removeLab(name);
  lab = await upLab({ name, boards: 2, voters: 1, bramble: true, engines: ["b2=podman"], say: () => {} });
  const programs = ["sh", "sleep", "cat", "touch", "ls", "rm", "grep", "id", "sync"];
  const files = [...busyboxFiles(programs), { name: "tmp/", mode: 0o1777 }];
  const Healthcheck = { Test: ["CMD-SHELL", "cat /tmp/up"], Interval: 600e9 };
  for (const [image, settings] of Object.entries({ plain: {}, checked: { Healthcheck } })) {
    const path = join(scratch, `${image}.tar`);
    const config = { Env: ["PATH=/bin"], ...settings };
    await writeImage(path, { name: `${image}:1`, architecture: ownArchitecture, createdBy: name, files, config });
    await lab.load(path);
  }
  for (const board of boards) {
    changeFiles(scratch, { [`${board}/compose.yaml`]: composeFile(board) });
    await apply(board);
  }
}, 600_000);
afterAll(async () => {
  await removeLab(name);
  rmSync(scratch, { recursive: true, force: true });
});

const started = "start /notes/tunnel 1";

it("starts a client after its VPN's image is healthy, and a service whose optional dependency has failed", async () => {
  await expectNotes("client seed optional", [started, "run", "run"]);
  await bramble("rollout status -n b1 deployment/seed");
});

it("runs a failed one-shot service again at the next apply, and then its dependent with its hook", async () => {
  for (const board of boards) {
    const describeApp = () => lab.kubectl(["describe", "pods", "-n", board, "-l", "app.kubernetes.io/name=app"]);
    await expect.poll(describeApp, soon).toContain("has failed: read its log");
    await shell(board, "touch /notes/allow");
    expect(await apply(board)).toMatch(/job.batch\/migrate-\w+ created/);
  }
  await expectNotes("app", ["0 /tmp hook"]);
});

it("stops the client without a network when the VPN crashes, and starts it after the new tunnel", async () => {
  // The container may end before the command does.
  for (const board of boards) await shell(board, "touch /tmp/crash").catch(() => {});
  await expectNotes("client", [started, "stop 0", started]);
});

it("keeps the order after a power cut, and brings back the servers but not the script", async () => {
  for (const board of boards) await shell(board, "rm /notes/app; sync");
  for (const board of boards) await lab.kill(board);
  for (const board of boards) await lab.start(board);
  await expectNotes("client app seed", [started, "stop 0", started, started, "0 /tmp hook", "run"]);
});
