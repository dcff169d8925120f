/** The files that Compose services write outside their mounts, on a board with Docker and one with Podman. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { changeFiles } from "#test/support/git-server.ts";
import { type Lab, upLab } from "./lab.ts";
import { addLabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-compose-lasting";
const soon = { timeout: 120_000, interval: 1_000 };
const boards = ["b1", "b2"];
let lab: Lab;

/** Each start adds a mark to a file, and prints the file. */
const service = (mode: string, more = "") => `
    image: bramble/hello:1
    command: [sh, -c, "printf x >> /notes; echo notes $$(cat /notes); exec sleep 9999"]
    deploy: {mode: ${mode}}
    restart: unless-stopped
    stop_grace_period: 1s
    ${more}`;
const project = `services:
  single:${service("replicated")}
  each:${service("global")}
  tuned:${service("global", "init: true")}
`;

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 2, voters: 1, bramble: true, engines: ["docker", "podman"], say: () => {} });
}, 600_000);
afterAll(() => removeLab(name));

it("last until the service is recreated", { timeout: 600_000, tags: ["long"] }, async () => {
  const user = await addLabUser(lab, "lasting");
  const readNotes = async (options = "") => {
    const pods = (await user.kubectl("get pods -o name")).trim().split("\n");
    return Promise.all(pods.map((pod) => user.kubectl(`logs ${pod}${options}`).then((log) => log.trim(), String)));
  };
  const expectStarts = (count: number) =>
    expect.poll(() => readNotes(), soon).toEqual(Array(5).fill(`notes ${"x".repeat(count)}`));
  changeFiles(user.folder, { "compose.yaml": project });
  await user.bramble("compose up --wait");
  await expectStarts(1);

  for (const board of boards) {
    const ids = await lab.docker(board, "ps", "-q", "--filter", "label=bramble.io/role=app");
    await lab.docker(board, "stop", "-t", "0", ...ids.trim().split("\n"));
  }
  await expectStarts(2);
  expect(await readNotes(" --previous")).toEqual(Array(5).fill("notes x"));

  for (const board of boards) await lab.kill(board);
  for (const board of boards) await lab.start(board);
  await expectStarts(3);
  const reasons = "get pods -o jsonpath={..lastState.terminated.reason}";
  await expect.poll(() => user.kubectl(reasons), soon).toBe(Array(5).fill("BoardRestarted").join(" "));

  await user.bramble("compose stop");
  expect(await user.bramble("compose ps -q")).toBe("");
  await expect.poll(() => user.bramble("get apps -n lasting"), soon).toContain("Stopped");
  await user.bramble("compose start --wait");
  await expectStarts(4);
  await user.bramble("compose restart");
  await expectStarts(5);

  await user.bramble("compose up --force-recreate --wait");
  await expectStarts(1);
});
