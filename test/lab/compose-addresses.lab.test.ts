/** The ports, fixed addresses and host names of Compose services, on a board with Docker and one with Podman. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { ownBuild } from "./lab-builds.ts";
import { boardAddress, boardPaths, uplinkAddress } from "./lab-names.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-addresses";
const soon = { timeout: 60_000, interval: 1_000 };
let scratch = "";
let lab: Lab;

const secondAddress = "100.64.0.2";
const lanAddress = (number: number) => boardAddress(lab.record.subnet, number);
const service = (more: string) => `{image: "bramble/hello:1", restart: always, stop_grace_period: 1s, ${more}}`;
const on = (board: string) => `deploy: {placement: {constraints: [node.hostname == ${board}]}}`;

const composeFile = (board: string) => `name: home
services:
  web: ${service(`ports: ["8085:8080"]`)}
  resolver: ${service(`${on(board)}, networks: {default: , dns: {ipv4_address: 172.20.0.3}}, hostname: Dns_1, domainname: home.example`)}
  filter: ${service(`${on("b1")}, networks: {dns: {ipv4_address: 172.20.0.2}}, dns: 172.20.0.3, extra_hosts: ["host.docker.internal:host-gateway"]`)}
  printer: ${service(`${on(board)}, networks: {lan: {ipv4_address: ${lanAddress(50)}}}`)}
networks:
  dns: {ipam: {config: [{subnet: 172.20.0.0/24}]}}
  lan: {driver: macvlan, driver_opts: {parent: eth0}, ipam: {config: [{subnet: ${lanAddress(0)}/24}]}}`;

/** Applies the project on b1, with two of its services on `board`. */
async function apply(board: string): Promise<void> {
  const path = join(scratch, "compose.yaml");
  writeFileSync(path, composeFile(board));
  await lab.on("b1")([brambleProgram, "apply", "--data-dir", boardPaths(name, "b1").bramble, "-f", path]);
}

const inside = (app: string, line: string) =>
  lab.kubectl(["-n", "home", "exec", `deployment/${app}`, "--", "sh", "-c", line]);
const askFrom = (app: string, host: string) => inside(app, `busybox timeout 2 wget -qO- http://${host}:8080/`);
const askFromLan = (host: string) =>
  fetch(`http://${host}/`, { headers: { connection: "close" }, signal: AbortSignal.timeout(2_000) }).then((reply) =>
    reply.text(),
  );
const toLanClient = () => `to ${uplinkAddress(lab.record.subnet).split("/")[0]}\n`;

describe("the addresses of a Compose project", { tags: "long", timeout: 180_000 }, () => {
  beforeAll(async () => {
    scratch = mkdtempSync(join(tmpdir(), "bramble-addresses-"));
    await removeLab(name);
    lab = await upLab({ name, boards: 2, voters: 1, bramble: true, engines: ["b2=podman"], say: () => {} });
    await lab.on("b2")(["sh", "-ec", `ip link add vpn0 up type bridge; ip address add ${secondAddress}/32 dev vpn0`]);
    await apply("b2");
  }, 300_000);
  afterAll(async () => {
    await removeLab(name);
    rmSync(scratch, { recursive: true, force: true });
  });

  it("shows a published port's client at the board where the file was applied, and answers at localhost", async () => {
    await expect.poll(() => askFromLan(`${lanAddress(1)}:8085`), soon).toContain(toLanClient());
    expect(await lab.on("b1")(["curl", "-sS", "--max-time", "5", "http://localhost:8085/"])).toContain("from web-");
    await expect.poll(() => askFromLan(`${lanAddress(2)}:8085`), soon).toContain("from web-");
  });

  it("answers at a second address of a board that has no host port for it", async () => {
    const ask = () => lab.on("b2")(["curl", "-sS", "--max-time", "2", `http://${secondAddress}:8085/`]);
    await expect.poll(ask, soon).toContain("from web-");
  });

  it("gives services their fixed addresses, as destination and as source", async () => {
    await expect.poll(() => askFrom("filter", "172.20.0.3"), soon).toMatch(/from Dns_1 .* to 172.20.0.2\n/);
    await expect.poll(() => askFrom("resolver", "172.20.0.2"), soon).toMatch(/from filter-.* to 172.20.0.3\n/);
    await expect.poll(() => askFromLan(`${lanAddress(50)}:8080`), soon).toContain(toLanClient());
  });

  it("writes host names and name servers as Docker does", async () => {
    expect(await inside("resolver", "hostname; cat /etc/hostname; hostname -f")).toBe(
      "Dns_1\nDns_1\nDns_1.home.example\n",
    );
    expect(await inside("filter", "cat /etc/resolv.conf")).toBe("nameserver 172.20.0.3\n");
    expect(await inside("filter", "cat /etc/hosts")).toContain(`${lanAddress(1)}\thost.docker.internal`);
    expect(await inside("filter", "wget -qO- http://host.docker.internal:8085/")).toContain("from web-");
    expect(await askFrom("filter", "resolver")).toContain("from Dns_1");
    // The printer is on another network.
    expect(await inside("filter", "cat /etc/hosts")).not.toContain("printer");
  });

  it("answers at 127.0.0.11 for services and for other names, also after Bramble has restarted", async () => {
    const ask = (host: string) => inside("resolver", `busybox nslookup -type=a ${host}. 127.0.0.11`);
    await expect.poll(() => ask("filter"), soon).toMatch(/Name:\s+filter\b/);
    await lab.install("b2", ownBuild);
    await expect.poll(() => ask("filter"), soon).toMatch(/Name:\s+filter\b/);
    await expect.poll(() => ask("kubernetes.default.svc.cluster.local"), soon).toContain("Address: 10.43.0.1\n");
  });

  it("keeps addresses and names when their services move to another board", async () => {
    await apply("b1");
    for (const app of ["resolver", "printer"])
      await lab.kubectl(["-n", "home", "rollout", "status", `deployment/${app}`, "--timeout=90s"]);
    for (const host of ["172.20.0.3", "resolver"])
      await expect.poll(() => askFrom("filter", host), soon).toMatch(/from Dns_1 .* to 172.20.0.2\n/);
    await expect.poll(() => askFromLan(`${lanAddress(50)}:8080`), soon).toContain(toLanClient());
  });
});
