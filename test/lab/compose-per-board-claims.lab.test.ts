/**
 * The named volume of a global Compose service through its whole life, on three boards of which one is often off.
 *
 * @module-tag long
 */

import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { busyboxFiles, ownArchitecture, writeImage } from "#scripts/write-image.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { type Lab, upLab } from "./lab.ts";
import { addLabUser, type LabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-per-board";
const soon = { timeout: 180_000, interval: 1_000 };
const slow = { timeout: 600_000 };
let lab: Lab;
let user: LabUser;

const project = `services:
  broker:
    image: broker:1
    command: [sh, -c, "echo $$BOARD >>/conf/starts; exec sleep 86400"]
    environment: {BOARD: "{{.Node.Hostname}}"}
    volumes: [conf:/conf]
    deploy: {mode: global}
    restart: always
    stop_grace_period: 1s
volumes: {conf: {}}
`;

/** Returns what the broker's volume on the board has: the image's file, and one line for each start. */
async function readVolume(board: string): Promise<string> {
  const pod = await user.kubectl(`get pods --field-selector=spec.nodeName=${board} -o name`);
  const text = await user.kubectl(`exec ${pod.trim()} -- cat /conf/broker.conf /conf/starts`);
  return text.trim().replaceAll("\n", " ");
}

const listClaims = () => user.kubectl("get pvc -o jsonpath={.items[*].metadata.name}");

async function switchOff(board: string): Promise<void> {
  await lab.kill(board);
  await expect.poll(() => lab.kubectl(["get", "node", board]), soon).toContain("NotReady");
}

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 1, bramble: true, engines: ["b3=podman"], say: () => {} });
  user = await addLabUser(lab, "shop");
  const path = join(user.folder, "broker.tar");
  const files = [
    ...busyboxFiles(["sh", "sleep", "cat"]),
    { name: "conf/", mode: 0o700, owner: 1883 },
    { name: "conf/broker.conf", mode: 0o600, owner: 1883, content: "seed\n" },
  ];
  const config = { Env: ["PATH=/bin"], User: "1883" };
  await writeImage(path, { name: "broker:1", architecture: ownArchitecture, createdBy: name, files, config });
  await lab.load(path);
  changeFiles(user.folder, { "compose.yaml": project });
}, 600_000);
afterAll(() => removeLab(name));

it("begins on each board with the image's files and owner, and outlasts `down`", slow, async () => {
  await user.bramble("compose up -d --wait");
  for (const board of ["b1", "b2", "b3"]) await expect.poll(() => readVolume(board), soon).toBe(`seed ${board}`);
  expect(await user.bramble("compose down")).toContain("The data stays in these claims of shop: conf (on 3 boards)");
  await user.bramble("compose up -d --wait");
  await expect.poll(() => readVolume("b2"), soon).toBe("seed b2 b2");
});

it("stays on its board through a drain, and refuses a move", slow, async () => {
  await user.bramble("drain b2 --ignore-daemonsets").catch(String);
  expect(await lab.kubectl(["describe", "node", "b2"])).toContain("the claim shop/conf.b2 belongs to b2");
  await user.bramble("uncordon b2");
  await expect(user.bramble("volume move conf.b2 -n shop --to b1")).rejects.toThrow("has the data of b2 alone");
  expect(await readVolume("b2")).toBe("seed b2 b2");
});

it("returns from the trash, also on a board that is off during `down -v` and the restore", slow, async () => {
  await switchOff("b3");
  await user.bramble("compose down -v");
  await expect.poll(listClaims, soon).toBe("");
  await expect.poll(() => user.bramble("volume trash list"), soon).toMatch(/(conf\.b[12].*){2}/s);
  expect(await user.bramble("volume trash restore app/shop")).toContain("get their data before their pods start: b3.");
  await expect.poll(() => readVolume("b2"), soon).toBe("seed b2 b2 b2");
  await lab.start("b3");
  await expect.poll(() => readVolume("b3"), soon).toMatch(/^seed b3 b3( b3)+$/);
});

it("goes to the trash when a board returns after `down -v`, whose new pod begins afresh", slow, async () => {
  await switchOff("b3");
  await user.bramble("compose down -v");
  await user.bramble("compose up -d");
  await expect.poll(() => readVolume("b2"), soon).toBe("seed b2");
  await lab.start("b3");
  await expect.poll(() => readVolume("b3"), soon).toBe("seed b3");
  await expect.poll(() => user.bramble("volume trash list"), soon).toContain("conf.b3");
});

it("is released with a board that is removed", slow, async () => {
  await user.bramble("boards remove b3");
  await expect.poll(listClaims, soon).toBe("conf.b1 conf.b2");
  await switchOff("b2");
  await user.bramble("boards remove b2 --leave-claims");
  await expect.poll(() => user.kubectl("describe pvc conf.b2"), soon).toContain("A board of that name gets this claim");
  await user.bramble("delete pvc -n shop -l bramble.io/own-board=b2");
  await expect.poll(listClaims, soon).toBe("conf.b1");
});
