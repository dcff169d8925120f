/** Real boards on a LAN, without an engine, whose addresses change while they run and while they are off. */
import { join } from "node:path";
import { describe, expect, it, vi } from "vitest";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import type { FleetVoters } from "#protocol/operations-exchange.ts";
import { eventually } from "#test/lab/wait-until.ts";
import { RunningBoard } from "#test/support/daemon/running-board.ts";
import { homeGateway, startHome, TestLan } from "#test/support/platform/host/test-lan.ts";

const dataDirOf = ({ machine }: RunningBoard) => join(machine.directory, "data");

function waitForAddress(board: RunningBoard, address: string): Promise<void> {
  const directory = new FleetDirectory(dataDirOf(board));
  return eventually(async () => expect((await directory.readIdentity()).address).toBe(address));
}

// They mostly wait, so they do so at the same time.
describe.concurrent("boards whose addresses change", () => {
  it("a lone voter goes on at its new address, while it runs and after it was off", { timeout: 600_000 }, async ({
    onTestFinished,
  }) => {
    const b1 = await RunningBoard.plugIn(await TestLan.start(onTestFinished), "10.99.0.1");
    await b1.found();

    const isWell = async () => {
      const { metadata, status } = await b1.get("/api/v1/nodes/b1");
      expect(status.addresses).toContainEqual({ type: "InternalIP", address: b1.address });
      expect(metadata.annotations["bramble.io/wireguard-endpoint"]).toBe(`${b1.address}:51820`);
      expect(await b1.bramble("voters list")).toContain(`${b1.address}:8883`);
      expect(await b1.bramble("kubeconfig")).toContain(`server: https://${b1.address}:6443`);
    };
    await eventually(isWell);
    await b1.moveTo("10.99.0.11");
    await eventually(isWell);

    await b1.stop();
    await b1.moveTo("10.99.0.21");
    b1.start();
    await eventually(isWell);
    // The certificate does not wait for the board's parts.
    const lastStart = (await b1.readLog()).split("voter is up").at(-1);
    expect(lastStart).toMatch(/certificate renewed.*pods reach the API/s);
  });

  it("a plain board says where it is", { timeout: 600_000 }, async ({ onTestFinished }) => {
    const lan = await TestLan.start(onTestFinished);
    const b1 = await RunningBoard.plugIn(lan, "10.99.0.1");
    const b2 = await RunningBoard.plugIn(lan, "10.99.0.2");
    await b1.found();
    const [token] = /BR1\S+/.exec(await b1.bramble("token create")) ?? [];
    await b2.bramble(`join 10.99.0.1 --token ${token} --name b2`);
    b2.start();
    const isKnown = async () => {
      const { metadata, status } = await b1.get("/api/v1/nodes/b2");
      expect(status.addresses).toContainEqual({ type: "InternalIP", address: b2.address });
      expect(metadata.annotations["bramble.io/wireguard-endpoint"]).toBe(`${b2.address}:51820`);
    };
    await eventually(isKnown);
    await b2.moveTo("10.99.0.12");
    await eventually(isKnown);

    // Its only voter moves, and another fleet's has the old address: same fleet's name, same board's name.
    await b1.moveTo("10.99.0.11");
    const stranger = await RunningBoard.plugIn(lan, "10.99.0.1");
    await stranger.found();
    await b2.moveTo("10.99.0.22");
    await eventually(isKnown);
    expect(await stranger.bramble("get nodes")).not.toContain("b2");
  });

  it("boards give up their VPN's address when the cable is back", { timeout: 600_000 }, async ({ onTestFinished }) => {
    const lan = await TestLan.start(onTestFinished);
    const b1 = await RunningBoard.plugIn(lan, "10.99.0.1");
    const b2 = await RunningBoard.plugIn(lan, "10.99.0.2");
    await b1.found();
    const [token] = /BR1\S+/.exec(await b1.bramble("token create")) ?? [];
    await b2.bramble(`join 10.99.0.1 --token ${token} --name b2`);
    b2.start();
    const isWhole = async () => {
      const { status } = await b1.get("/api/v1/nodes/b2");
      expect(status.addresses).toContainEqual({ type: "InternalIP", address: b2.address });
      expect(status.conditions).toContainEqual(expect.objectContaining({ type: "Ready", status: "True" }));
      expect(await b1.bramble("voters list")).toContain("10.99.0.1:8883");
      expect(await b1.bramble("kubeconfig")).toContain("server: https://10.99.0.1:6443");
    };
    await eventually(isWhole);

    await b1.addVpn("tailscale0", "100.101.7.1");
    await b2.addVpn("nebula1", "100.101.7.2");
    for (const board of [b1, b2]) await board.setCable("down");
    await waitForAddress(b1, "100.101.7.1");
    await waitForAddress(b2, "100.101.7.2");
    // The voter loses its power during the outage, and the other board gets a new lease after it.
    await b1.stop("SIGKILL");
    b1.start();
    await b2.moveTo("10.99.0.12");
    for (const board of [b1, b2]) await board.setCable("up");
    await waitForAddress(b1, "10.99.0.1");
    await eventually(isWhole);
  });

  it("boards behind different routers reach each other through a voter", { tags: "long", timeout: 600_000 }, async ({
    onTestFinished,
  }) => {
    const lan = await TestLan.start(onTestFinished);
    const b1 = await RunningBoard.plugIn(lan, "10.99.0.1");
    await b1.found();
    const [token] = /BR1\S+/.exec(await b1.bramble("token create")) ?? [];
    const [b2, b3] = await Promise.all(
      [2, 3].map(async (n) => {
        const board = await RunningBoard.plugIn(await startHome(lan, `10.99.0.10${n}`), "192.168.1.2");
        await board.setGateway(homeGateway);
        await board.bramble(`join 10.99.0.1 --token ${token} --name b${n}`);
        board.start();
        return board;
      }),
    );
    await eventually(async () => b2?.ping(await b1.meshAddressOf("b3")));
    await b3?.ping(await b1.meshAddressOf("b2"));
    const { peers } = JSON.parse((await b2?.bramble("mesh status -o json")) ?? "");
    expect(peers).toMatchObject([{ node: "b1" }, { node: "b3", via: "b1" }]);
    expect(await b1.bramble("mesh rotate-key b2")).toContain("b2 has a new WireGuard key");
    await eventually(async () => b3?.ping(await b1.meshAddressOf("b2")));
  });

  it("three voters move one after the other, and each has an administrator", {
    tags: "long",
    timeout: 900_000,
  }, async ({ onTestFinished }) => {
    const lan = await TestLan.start(onTestFinished);
    const boards: RunningBoard[] = [];
    for (const n of [1, 2, 3]) boards.push(await RunningBoard.plugIn(lan, `10.99.0.${n}`));
    const [b1, ...others] = boards;
    if (b1 === undefined) throw new Error("there are three");
    await b1.found();
    const [token] = /BR1\S+/.exec(await b1.bramble("token create --voter")) ?? [];
    for (const [at, board] of others.entries()) {
      await board.bramble(`join 10.99.0.1 --token ${token} --voter --name b${at + 2}`);
      board.start();
    }
    const isWhole = async () => {
      const everywhere = boards.map(({ address }) => `voter ${address}:8883`).sort();
      const answers = await Promise.all(boards.map((asked) => asked.get("/bramble/v1/voters", b1.administrator)));
      for (const { voters } of answers) {
        expect(voters.map((each: FleetVoters["voters"][number]) => `${each.role} ${each.address}`).sort()).toEqual(
          everywhere,
        );
      }
    };
    await eventually(isWhole);
    const gateways: string[] = [];
    for (const n of [1, 2, 3]) {
      await eventually(async () => {
        gateways[n - 1] = await b1.meshAddressOf(`b${n}`);
      });
    }
    for (const [at, board] of boards.entries()) {
      const sender = boards[(at + 1) % 3] ?? b1;
      const gateway = gateways[at] ?? "";
      await eventually(() => sender.ping(gateway));
      await board.moveTo(`10.99.0.${at + 11}`);
      const movedMs = performance.now();
      await vi.waitFor(() => sender.ping(gateway), { timeout: 90_000, interval: 100 });
      const pingMs = performance.now() - movedMs;
      await eventually(isWhole);
      // It takes about 2 s. The board restarts its services at the new address after 14 s or more.
      expect(pingMs).toBeLessThan(12_000);
    }

    // All at once while they are off: each to where another one was, and then to a network where none of them was.
    const places = [(at: number) => `10.99.0.${((at + 1) % 3) + 11}`, (at: number) => `192.168.7.${at + 51}`];
    for (const place of places) {
      await Promise.all(boards.map((board) => board.stop()));
      for (const [at, board] of boards.entries()) await board.moveTo(place(at));
      for (const board of boards) board.start();
      await eventually(isWhole);
    }

    // Whoever founded the fleet is not needed to administer it.
    await b1.stop();
    for (const board of others) await eventually(() => board.bramble("token create"));
  });
});
