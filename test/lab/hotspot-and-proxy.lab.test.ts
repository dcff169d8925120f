/**
 * A fleet with a hotspot, whose only way to a private registry and other servers is a proxy with a password.
 *
 * @module-tag long
 */
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { file, makeImage, shellLayer } from "#test/support/capabilities/images/board/made-image.ts";
import { listen } from "#test/support/capabilities/images/board/test-registry.ts";
import { registryPassword, startDockerRegistry } from "#test/support/docker-registry.ts";
import { freePort } from "#test/support/free-ports.ts";
import { TestProxy } from "#test/support/test-proxy.ts";
import { brambleProcess } from "./bramble-process.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardPaths, uplinkAddress } from "./lab-names.ts";
import { addLabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";
import { sampleService, sampleWorkload } from "./sample-manifests.ts";
import { eventually } from "./wait-until.ts";

const name = "test-outward";
const boards = ["b1", "b2"];
const stack = new AsyncDisposableStack();
let lab: Lab;
let proxy: TestProxy;

const shell = (board: string, script: string, input?: string) => lab.on(board)(["sh", "-ec", script], input);
const kubectl = (line: string) => lab.kubectl(line.split(" "));
const readHealth = () => kubectl("get node b1 -o jsonpath={.metadata.annotations.bramble\\.io/health}");
/** Starts a line of the shell, in which `bramble` finds the user's login. */
const asUser = `cd /run; export DOCKER_CONFIG=/run/docker-user KUBECONFIG=/run/kubeconfig; exec 2>&1;`;

async function startRegistry(): Promise<void> {
  const place = { address: "127.0.0.1", port: await freePort(), prefix: [], dnsName: "registry.invalid" };
  const registry = await startDockerRegistry(place);
  stack.defer(() => registry.stop());
  proxy.routes.set("registry.invalid:443", registry.host);
  for (const image of ["shop", "till"])
    await registry.upload(await makeImage([[...(await shellLayer()), file("name", image)]]), `farm/${image}:1`);
  const certificates = "/etc/docker/certs.d/registry.invalid";
  for (const board of boards)
    await shell(board, `mkdir -p ${certificates}; cat >${certificates}/ca.crt`, readFileSync(registry.caPath, "utf8"));
}

async function writeProject(project: string, board: string): Promise<string> {
  const service = `{image: registry.invalid/farm/${project}:1, command: [sleep, "999"], deploy: {placement: {constraints: [node.hostname == ${board}]}}}`;
  await shell("b1", `cat >/run/${project}.yaml`, `name: ${project}\nservices: {web: ${service}}\n`);
  return `${brambleProgram} apply -f ${project}.yaml`;
}

describe("a fleet with a hotspot, behind a proxy", () => {
  beforeAll(async () => {
    lab = await upLab({ name, boards: 2, voters: 1, bramble: true, engines: ["b2=podman"], say: () => {} });
    proxy = stack.use(await TestProxy.start(uplinkAddress(lab.record.subnet).split("/")[0]));
    await startRegistry();
    const auths = { "registry.invalid": { auth: btoa(`farm:${registryPassword}`) } };
    await shell("b1", "mkdir /run/docker-user; cat >/run/docker-user/config.json", JSON.stringify({ auths }));
    await shell("b1", "cat >/run/kubeconfig", readFileSync(lab.kubeconfig, "utf8"));
    for (const board of boards) {
      await shell(board, "mkdir -p /etc/bramble; cat >/etc/bramble/config.yaml", `httpProxy: ${proxy.url}\n`);
      const former = brambleProcess(name, board);
      process.kill(former, "SIGTERM");
      await eventually(async () => expect(brambleProcess(name, board)).not.toBe(former));
    }
    await eventually(() => kubectl("get nodes"));
  });
  afterAll(async () => {
    await stack.disposeAsync();
    await removeLab(name);
  });

  it("a hotspot's client and a pod of another board reach each other, and an overlap is a fault", async () => {
    const ranges = await kubectl("get nodes -o jsonpath={.items[*].spec.podCIDR}");
    expect(ranges.split(" ").sort()).toEqual(["10.42.1.0/24", "10.42.2.0/24"]);
    await shell(
      "b1",
      `ip netns add phone; ip link add wlan0 type veth peer name eth0 netns phone
      ip address add 10.42.0.1/24 dev wlan0 metric 600; ip link set wlan0 up
      ip -n phone address add 10.42.0.77/24 dev eth0; ip -n phone link set eth0 up`,
    );
    const user = await addLabUser(lab, "hotspot");
    await user.create(sampleWorkload("Deployment", "far", { board: "b2" }), sampleService("far"));
    await user.create(sampleWorkload("Deployment", "near", { board: "b1" }));
    await user.kubectl("patch service far -p", '{"spec": {"type": "NodePort"}}');
    await user.readyPods(2);
    const port = await user.kubectl("get service far -o jsonpath={.spec.ports[0].nodePort}");
    await eventually(() => shell("b1", `ip netns exec phone curl -fsS --noproxy '*' -m 3 http://10.42.0.1:${port}`));
    // The phone has no route to pods, so it answers only after NAT.
    await shell("b1", "mkdir /run/phone; echo ring >/run/phone/index.html");
    await shell("b1", "ip netns exec phone busybox httpd -p 80 -h /run/phone >/dev/null 2>&1");
    expect(await user.kubectl("exec deployment/near -- wget -qO- http://10.42.0.77")).toBe("ring\n");
    expect(await readHealth()).not.toContain("AddressOverlap");

    await shell("b1", "ip address add 10.42.2.200/24 dev wlan0 metric 600");
    await eventually(async () => expect(await readHealth()).toMatch(/AddressOverlap.*give the network on wlan0 other/));
    await shell("b1", "ip address del 10.42.2.200/24 dev wlan0");
    await eventually(async () => expect(await readHealth()).not.toContain("AddressOverlap"));
  });

  it("without a terminal, the apply and the pod's event name a command that brings the private image", async () => {
    const command = "image login registry.invalid -n shop";
    expect(await shell("b1", `${asUser} ${await writeProject("shop", "b2")}`)).toContain(`run: bramble ${command}`);
    await eventually(async () => expect(await kubectl("get events -n shop")).toContain(`then \`bramble ${command}\``));
    await eventually(async () => expect(await kubectl("get pods -n shop")).toMatch(/ErrImagePull|ImagePullBackOff/));
    expect(await kubectl("get secrets -n shop")).not.toContain("login");
    expect(await shell("b1", `${asUser} ${brambleProgram} ${command}`)).toContain("is replaced");
    await eventually(async () => expect(await kubectl("exec -n shop deployment/web -- cat /name")).toBe("shop"));
  });

  it("at a terminal, the apply asks and stores the login", async () => {
    const shown = await shell("b1", `${asUser} script -qec '${await writeProject("till", "b1")}' /dev/null`, "y\n");
    expect(shown).toContain("needs a login. Store your login for registry.invalid in the namespace till");
    expect(shown).not.toContain(registryPassword);
    await eventually(async () => expect(await kubectl("exec -n till deployment/web -- cat /name")).toBe("till"));
  });

  it("alerts and git use the proxy, the fleet's own traffic does not, and no message has its password", async () => {
    const receiver = createServer((_, response) => response.end());
    stack.defer(() => receiver.close().closeAllConnections());
    proxy.routes.set("hooks.invalid:80", await listen(receiver));
    const user = await addLabUser(lab, "outward");
    expect(await user.bramble("alerts add webhook http://hooks.invalid/fleet")).toContain("has taken a test message");
    const spec = { git: { url: "https://git.invalid/fleet.git" }, serviceAccountName: "default" };
    await user.create({ apiVersion: "bramble.io/v1", kind: "ManifestSource", metadata: { name: "far" }, spec });
    await eventually(async () => expect(await user.kubectl("get manifestsources -o yaml")).toContain("502"));

    expect(new Set(proxy.asked)).toEqual(
      new Set(["CONNECT registry.invalid:443", "POST http://hooks.invalid/fleet", "CONNECT git.invalid:443"]),
    );
    const logs = boards.map((board) => readFileSync(join(boardPaths(name, board).logs, "bramble.log"), "utf8"));
    const objects = await kubectl("get events,nodes,pods,manifestsources,alertreceivers -A -o yaml");
    expect(objects + logs.join()).not.toContain("ss-0f-proxy");
  });
});
