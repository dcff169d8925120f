/**
 * The manual's path "At home with Compose", with the commands of its pages, typed on a laptop that has Avahi. The lab's
 * boards stand for the installed ones: `boards-add.install.test.ts` installs.
 *
 * @module-tag long
 */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { decode, encode } from "dns-packet";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runLongCommand, searchPath } from "#platform/host/run-command.ts";
import { file, makeImage, shellLayer } from "#test/support/capabilities/images/board/made-image.ts";
import { registryPassword, startDockerRegistry } from "#test/support/docker-registry.ts";
import { openHomeServers } from "./home-servers.ts";
import { type Lab, upLab } from "./lab.ts";
import { addLaptopWithAvahi, startAvahiOnBoard } from "./lab-avahi.ts";
import { brambleProgram, cutPower } from "./lab-board.ts";
import { boardAddress, labDirectory, uplinkAddress } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { trustRegistry } from "./lab-registry.ts";
import { removeLab } from "./remove-lab.ts";
import { sampleWorkload } from "./sample-manifests.ts";
import { eventually } from "./wait-until.ts";

const name = process.env["BRAMBLE_TEST_LAB"] ?? "test-home";
const folder = join(labDirectory(name), "home");
const composeFile = `services:
  web:
    image: bramble/hello:1
    deploy: {placement: {constraints: [node.hostname == b2]}}
`;

let lab: Lab;
let laptop: readonly [string, ...string[]];

const readPage = (path: string) => readFileSync(new URL(`../../docs/${path}`, import.meta.url), "utf8");
const [, homePath = ""] = /### At home with Compose\n(.*?)\n###/s.exec(readPage("README.md")) ?? [];

function type(script: string): Promise<string> {
  const variables = [
    `HOME=${folder}`,
    `KUBECONFIG=${lab.kubeconfig}`,
    `PATH=${dirname(brambleProgram)}:${searchPath()}`,
  ];
  return runLongCommand([...laptop, "env", "-i", `--chdir=${folder}`, ...variables, "bash", "-ec", script]);
}

/** Types the first block of a guide of the path that contains `words`. `changes` replace what the lab has otherwise. */
function follow(guide: string, words: string, changes: Readonly<Record<string, string>> = {}): Promise<string> {
  expect(homePath).toContain(`(guides/${guide}`);
  const blocks = readPage(`guides/${guide}`).split(/^```.*\n/m);
  let script = blocks.find((block, index) => index % 2 === 1 && block.includes(words)) ?? "";
  expect(script, `a block of ${guide}`).toContain(words);
  for (const [written, typed] of Object.entries(changes)) {
    expect(script).toContain(written);
    script = script.replace(written, typed);
  }
  return type(script);
}

const resolve = async (host: string) => (await type(`getent ahostsv4 ${host}`)).split(" ")[0];
const addressOf = (board: string) => boardNamed(lab.record, board).address;

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 2, voters: 1, bramble: true, systems: [], say: () => {} });
  mkdirSync(folder);
  await startAvahiOnBoard(lab, "b1");
  laptop = await addLaptopWithAvahi(lab, "laptop");
});
afterAll(() => removeLab(name));

it("the path for the home leads to a named application with backups, alerts and updates", async () => {
  expect(homePath).toContain("(guides/installing.md");
  expect(readPage("guides/installing.md")).toContain("bramble get boards");
  expect(await type("bramble get boards")).toMatch(/^b2 +Ready/m);

  writeFileSync(join(folder, "compose.yaml"), composeFile);
  await follow("coming-from-compose.md", "apply -f compose.yaml");

  await follow("serve-web-sites.md", "wiki.local/*=web:8080");
  expect(await eventually(() => follow("serve-web-sites.md", "curl http://wiki.local"))).toContain("hello from web");
  await eventually(async () => expect(await type("bramble status")).toContain("http://wiki.local"));

  await lab.on("b2")(["sh", "-c", "mkdir /mnt/usb && mount -t tmpfs usb /mnt/usb"]);
  await follow("backup-and-restore.md", "kind: BackupSchedule", { "board: shed": "board: b2" });
  expect(await follow("backup-and-restore.md", "bramble backup now")).toContain("the fleet's state");

  await using stack = new AsyncDisposableStack();
  const home = await openHomeServers(lab);
  stack.defer(() => home.close());
  const toOwnServer = { "https://ntfy.sh": home.webUrl };
  expect(await follow("monitoring.md", "alerts add ntfy", toOwnServer)).toContain("has taken a test message");
  await type("bramble delete alertreceivers --all");

  await runOutdatedImage(stack);
  await follow("image-updates.md", "updates=notify");
  await eventually(async () => expect(await type("bramble image updates")).toMatch(/notify +1\.0\.1 +Available/));
});

it("an application is edited, undone, stopped, backed up and deleted by its name, and its data stays whole", async () => {
  const notes = `{image: "bramble/hello:1", ports: ["8091:8080"], environment: {COLOR: red}, volumes: [data:/data]}`;
  writeFileSync(join(folder, "notes.yaml"), `name: notes\nservices:\n  notes: ${notes}\nvolumes: {data: }\n`);
  const settle = "bramble rollout status app/notes --timeout=120s";
  const expectState = (text: string) =>
    eventually(async () => expect(await type("bramble exec notes -- sh -c 'echo $COLOR; cat /data/a'")).toBe(text));
  await type(`bramble apply -f notes.yaml; ${settle}; bramble exec notes -- sh -c 'echo kept >/data/a'`);
  await eventually(async () => expect(await type("bramble get app notes")).toMatch(/compose +1\/1 +Running +\S+:8091/));

  await type(`EDITOR='sed -i s/red/blue/' bramble edit app notes; ${settle}`);
  await expectState("blue\nkept\n");
  await type(`bramble rollout undo app/notes; ${settle}`);
  await expectState("red\nkept\n");
  await type("bramble suspend app/notes");
  await eventually(async () => expect(await type("bramble get app notes")).toContain("Stopped"));
  await type(`bramble resume app/notes; bramble rollout restart app/notes; ${settle}`);
  await expectState("red\nkept\n");
  expect(await type("bramble backup now app/notes")).toMatch(/claims? are saved/);

  await type("bramble delete app notes --yes --data trash");
  await eventually(async () => {
    expect(await type("bramble get namespaces; bramble status")).not.toContain("notes");
    expect(await type("bramble volume trash list")).toContain("notes");
  });
});

it("a name reaches the pod through each board, and `expose` tells how to get one", async () => {
  for (const board of ["b1", "b2"])
    expect(await type(`curl -sS -H Host:wiki.local http://${addressOf(board)}/`)).toContain("hello from web");
  await expect(type("bramble expose deployment web -n home --port=80 --target-port=8080")).rejects.toThrow(
    "bramble create ingress web -n home --rule='web.local/*=web:8080'",
  );
});

it("a site without a Service, or with the name of a board or a device, needs attention", async () => {
  await type(`bramble create ingress wrong -n home --rule='wrong.local/*=none:80'
    bramble create ingress taken -n home --rule='laptop.local/*=web:8080' --rule='b1.local/*=web:8080'`);
  await eventually(async () => {
    const status = (await type("bramble status || true")).replace(/\s+/g, " ");
    expect(status).toContain("The web site home/wrong answers 503");
    expect(status).toContain("do not announce laptop.local");
    expect(status).toContain("do not announce b1.local");
  });
  expect(await resolve("b1.local")).toBe(addressOf("b1"));
  expect(await lab.on("b1")(["getent", "ahostsv4", "wiki.local"])).toContain("wiki.local");

  await type("bramble delete ingress wrong taken -n home");
  await eventually(async () => expect(await type("bramble status || true")).not.toContain("The web site"));
  await eventually(() => expect(resolve("wrong.local")).rejects.toThrow());
});

it("a plain DNS client gets its answer at its own port", async () => {
  const [address = ""] = uplinkAddress(lab.record.subnet).split("/");
  await using socket = createSocket("udp4").bind(0, address);
  await once(socket, "listening");
  socket.setMulticastInterface(address);
  socket.setMulticastLoopback(false);
  socket.send(encode({ id: 7, questions: [{ name: "WIKI.local", type: "A" }] }), 5353, "224.0.0.251");
  const [packet, sender] = await once(socket, "message", { signal: AbortSignal.timeout(30_000) });
  expect(decode(packet)).toMatchObject({ id: 7, answers: [{ name: "WIKI.local", data: sender.address }] });
});

it("the name leads to the one address for all sites while the fleet has it", async () => {
  const shared = boardAddress(lab.record.subnet, 240);
  await type(`bramble -n kube-system create configmap load-balancer --from-literal=addresses=${shared}-${shared}`);
  await eventually(async () => expect(await resolve("wiki.local")).toBe(shared));
  expect(await eventually(() => type("curl -sS -m 5 http://wiki.local/"))).toContain("hello from web");
  await type("bramble -n kube-system delete configmap load-balancer");
  await eventually(async () => expect(await resolve("wiki.local")).toBe(addressOf("b1")));
});

it("the name leads to the other board when the only voter has lost its power", async () => {
  await cutPower(lab.record, boardNamed(lab.record, "b1"));
  await eventually(async () => expect(await resolve("wiki.local")).toBe(addressOf("b2")));
  expect(await type("curl -sS http://wiki.local/")).toContain("hello from web");
});

/** Runs version 1.0.0 of an image in the namespace `default`. The lab's registry also has 1.0.1. */
async function runOutdatedImage(stack: AsyncDisposableStack): Promise<void> {
  const [address = ""] = uplinkAddress(lab.record.subnet).split("/");
  const registry = await startDockerRegistry({ address, port: 5000, prefix: [] });
  stack.defer(() => registry.stop());
  await trustRegistry(lab, registry);
  for (const tag of ["1.0.0", "1.0.1"])
    await registry.upload(await makeImage([shellLayer(), [file("version", tag)]]), `farm/app:${tag}`);
  const login = [`--docker-server=${registry.host}`, "--docker-username=farm", `--docker-password=${registryPassword}`];
  await lab.kubectl(["create", "secret", "docker-registry", "farm", ...login]);
  const workload = sampleWorkload("Deployment", "app", {
    board: "b1",
    container: { image: `${registry.host}/farm/app:1.0.0`, command: ["sleep", "86400"] },
    pod: { imagePullSecrets: [{ name: "farm" }] },
  });
  await lab.kubectl(["create", "--validate=false", "-f", "-"], JSON.stringify(workload));
  await type("bramble rollout status deployment/app --timeout=120s");
}
