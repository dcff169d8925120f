/** The networks of Compose projects on two boards, one with Docker and one with Podman. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardAddress } from "./lab-names.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-networks";
const soon = { timeout: 60_000, interval: 1_000 };
let scratch = "";
let lab: Lab;

/** A service that answers at port 8080, which it does not declare. */
function service(board: string, more: string): string {
  return `{image: "bramble/hello:1", restart: always, stop_grace_period: 1s, deploy: {placement: {constraints: [node.hostname == ${board}]}}, ${more}}`;
}

const shop = (version: number, board: string) => `services:
  web: ${service("b1", `networks: {front: , iot: {aliases: [store]}}, ports: ["8085:8080"]`)}
  app: ${service("b2", `networks: [front, back], labels: {traefik.http.routers.app.rule: "Host(\`app.example\`)", traefik.http.services.app.loadbalancer.server.port: "8080"}`)}
  db: ${service(board, `networks: [back], environment: {VERSION: "${version}"}`)}
networks: {front: , back: {internal: true}, iot: {name: iot}}`;

const home = `services:
  flows: ${service("b2", "networks: [default, iot, proxy]")}
  db: ${service("b2", "networks: [default]")}
networks: {iot: {external: true}, proxy: {external: true}}`;

const blog = `services: {posts: ${service("b1", "networks: [proxy, iot]")}}
networks: {proxy: {external: true}, iot: {external: true}}`;

const vpn = (board: string, version: number) =>
  `services: {tunnel: ${service(board, `container_name: gluetun, environment: {VERSION: "${version}"}`)}}`;
const media = `services:
  client: {image: "bramble/hello:1", restart: always, stop_grace_period: 1s, network_mode: "container:gluetun", entrypoint: [busybox, sleep, "9999"]}`;

async function run(command: "apply" | "delete", project: string, file: string, ...flags: string[]): Promise<void> {
  const path = join(scratch, project, "compose.yaml");
  mkdirSync(join(scratch, project), { recursive: true });
  writeFileSync(path, file);
  await runTool([brambleProgram, command, "--kubeconfig", lab.kubeconfig, "-f", path, ...flags]);
}

/** Runs a shell line in `project/service`, and returns all its output, also if it fails. */
function inside(place: string, line: string): Promise<string> {
  const [project = "", app] = place.split("/");
  const args = ["-n", project, "exec", `deployment/${app}`, "--", "busybox", "sh", "-c", `(${line}) 2>&1; true`];
  return lab.kubectl(args).catch(String);
}

const get = (place: string, host: string) =>
  inside(place, `busybox timeout 2 wget -qO- http://${host}/ || echo failed`);
const expectReaches = (place: string, host: string, app: string) =>
  expect.poll(() => get(place, host), soon).toContain(`hello from ${app}-`);
/** Returns the address of a name, or `none`. The lab has no resolver that would deny a name at once. */
async function lookUp(place: string, host: string): Promise<string | undefined> {
  const output = await inside(place, `busybox timeout 3 ping -c1 -W1 ${host} || echo "(none)"`);
  return /\(([\d.]+|none)\)/.exec(output)?.[1];
}
const findPod = (project: string, app: string) =>
  readField(project, `pods -l app.kubernetes.io/name=${app}`, ".items[*].metadata.name");
const readField = (project: string, what: string, path: string) =>
  lab.kubectl(["-n", project, "get", ...what.split(" "), "-o", `jsonpath={${path}}`]);
const findPodAddress = (project: string, app: string) =>
  readField(project, `pods -l app.kubernetes.io/name=${app}`, ".items[0].status.podIP");

describe("the networks of Compose projects", { tags: "long", timeout: 180_000 }, () => {
  beforeAll(async () => {
    scratch = mkdtempSync(join(tmpdir(), "bramble-networks-"));
    await removeLab(name);
    lab = await upLab({ name, boards: 2, voters: 1, bramble: true, engines: ["b2=podman"], say: () => {} });
    await run("apply", "shop", shop(1, "b1"));
    await run("apply", "home", home);
    await run("apply", "blog", blog);
  }, 400_000);
  afterAll(async () => {
    await removeLab(name);
    rmSync(scratch, { recursive: true, force: true });
  });

  it("resolve short names and aliases across projects, and a project's own names first", async () => {
    await expectReaches("home/flows", "web:8080", "web");
    await expectReaches("home/flows", "store:8080", "web");
    await expectReaches("shop/web", "flows:8080", "flows");
    await expectReaches("blog/posts", "home-flows-1:8080", "flows");
    await expect.poll(() => get("home/flows", "db:8080"), soon).toContain(await findPod("home", "db"));
    expect(await lookUp("home/db", "web")).toBe("none");
  });

  it("resolve SERVICE.NETWORK", async () => {
    await expectReaches("home/flows", "web.iot:8080", "web");
    await expectReaches("shop/app", "db.shop_back:8080", "db");
  });

  it("keep two projects of one namespace apart, whose services have the same names", async () => {
    const twin = `services: {web: ${service("b1", "depends_on: [db]")}, db: ${service("b2", "")}}`;
    const compose = (...args: string[]) =>
      runTool([brambleProgram, "compose", "-p", "two", ...args, "--kubeconfig", lab.kubeconfig]);
    await run("apply", "one", twin, "-n", "default");
    await expectReaches("default/web", "db:8080", "db");
    const first = await findPod("default", "db");
    await run("apply", "two", twin, "-n", "default");
    await expectReaches("default/two-web", "db:8080", "two-db");
    expect(await get("default/two-web", `${await findPodAddress("default", "db")}:8080`)).toContain("failed");
    expect(await get("default/web", `${await findPodAddress("default", "two-db")}:8080`)).toContain("failed");
    expect(await compose("ps")).toMatch(/two-db-\S+ +\S+ +db +Up/);
    const address = await lookUp("default/two-web", "db");
    await compose("stop", "db");
    expect(await lookUp("default/two-web", "db")).toBe(address);
    await compose("down");
    expect(await get("default/web", "db:8080")).toContain(first);
    await run("delete", "one", twin, "-n", "default");
  });

  it("can be joined before their project exists", async () => {
    const early = `services: {early: ${service("b1", "networks: [late_default]")}}
networks: {late_default: {external: true}}`;
    await run("apply", "early", early);
    await run("apply", "late", `services: {late: ${service("b2", "")}}`);
    await expect
      .poll(() => readField("early", "events", ".items[*].message"), soon)
      .toContain("apply this project again");
    await run("apply", "early", early);
    await expectReaches("early/early", "late:8080", "late");
    await expectReaches("late/late", "early:8080", "early");
  });

  it("isolate, but let published ports and Ingresses through", async () => {
    const lan = boardAddress(lab.record.subnet, 1);
    await expectReaches("shop/app", "db:8080", "db");
    await expectReaches("shop/db", "app:8080", "app");
    expect(await lookUp("shop/web", "db")).toBe("none");
    expect(await get("shop/web", `${await findPodAddress("shop", "db")}:8080`)).toContain("failed");
    expect(await get("home/flows", `${await findPodAddress("shop", "app")}:8080`)).toContain("failed");
    await expectReaches("home/db", `${lan}:8085`, "web");
    const pingOtherBoard = `busybox ping -c1 -W2 ${boardAddress(lab.record.subnet, 2)}`;
    expect(await inside("shop/web", pingOtherBoard)).toContain(" 0% packet loss");
    expect(await inside("shop/db", pingOtherBoard)).toContain("100% packet loss");
    const fetchText = (url: string) => fetch(url).then((reply) => reply.text(), String);
    await expect.poll(() => fetchText(`http://${lan}:8085/`), soon).toContain("hello from web-");
    const site = `busybox timeout 2 wget -qO- --header 'Host: app.example' http://${lan}/`;
    await expect.poll(() => inside("home/db", site), soon).toContain("hello from app-");
  });

  it("keep a name's address when its pod is replaced on another board", async () => {
    const address = await lookUp("shop/app", "db");
    expect(await inside("shop/app", `busybox ping -c1 -W2 ${address}`)).toContain(" 0% packet loss");
    expect(await lookUp("shop/db", "db")).toBe(await findPodAddress("shop", "db"));
    const before = await findPod("shop", "db");
    await run("apply", "shop", shop(2, "b2"));
    await expect.poll(() => findPod("shop", "db"), soon).not.toContain(before);
    await expectReaches("shop/app", `${address}:8080`, "db");
    expect(await lookUp("shop/app", "db")).toBe(address);
    await expectReaches("shop/db", `${address}:8080`, "db");
  });

  it("outlast the project that has declared them", async () => {
    await run("apply", "home", home.replace("[default, iot, proxy]", "[default, iot]"));
    await run("delete", "shop", shop(2, "b2"));
    await expect.poll(() => lookUp("home/flows", "web"), soon).toBe("none");
    await expectReaches("home/flows", "posts:8080", "posts");
  });

  it("include that of another project's container, which its guest follows", async () => {
    const expectInside = async () => {
      const isInside = async () =>
        (await get("media/client", "127.0.0.1:8080")).includes(`from ${await findPod("vpn", "tunnel")} `);
      await expect.poll(isInside, soon).toBe(true);
    };
    await run("apply", "vpn", vpn("b1", 1));
    await run("apply", "media", media);
    await expectInside();
    await expectReaches("media/client", "tunnel:8080", "tunnel");
    for (const [board, version] of [
      ["b1", 2],
      ["b2", 3],
      ["b2", 4],
    ] as const) {
      const before = await findPod("vpn", "tunnel");
      await run("apply", "vpn", vpn(board, version));
      await expect.poll(() => findPod("vpn", "tunnel"), soon).not.toContain(before);
      await expectInside();
    }
  });
});
