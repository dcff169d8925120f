/** Real boards on a LAN, without an engine, whose addresses change while they run and while they are off. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createWriteStream } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import { join } from "node:path";
import { describe, expect, it, vi } from "vitest";
import { readKubeconfig } from "../platform/host/clients/read-kubeconfig.ts";
import { type BareBoard, startBareBoard } from "../platform/host/testing/bare-board.ts";
import { endMsMax, homeGateway, startHome, TestLan } from "../platform/host/testing/test-lan.ts";
import type { FleetVoters } from "../protocol/operations-exchange.ts";

/** The built program, as in the labs: from its sources it takes several times as long to start. */
const program = join(import.meta.dirname, "../../scripts/bramble");

const eventually = (check: () => Promise<unknown>) => vi.waitFor(check, { timeout: 90_000, interval: 500 });

/** A container engine that has nothing to run. */
function idleEngine(): Server {
  return createServer(({ url = "" }, response) => {
    if (url.includes("/events")) response.writeHead(200).flushHeaders();
    else if (url.includes("/containers/json")) response.end("[]");
    else response.end(JSON.stringify({ Version: "20.10.0", Id: "sha256:0", Config: {}, DockerRootDir: "/" }));
  });
}

class RunningBoard {
  readonly #board: BareBoard;
  readonly #env: NodeJS.ProcessEnv;
  #process: ChildProcess | undefined;
  address = "";

  private constructor(board: BareBoard) {
    this.#board = board;
    this.#env = {
      ...process.env,
      BRAMBLE_DATA_DIR: join(board.directory, "data"),
      DOCKER_HOST: `unix://${join(board.directory, "engine")}`,
    };
  }

  static async plugIn(lan: TestLan, address: string): Promise<RunningBoard> {
    const board = await startBareBoard();
    const engine = idleEngine().listen(join(board.directory, "engine"));
    await once(engine, "listening");
    await lan.plugIn(board, "eth0", address);
    const running = new RunningBoard(board);
    lan.atEnd(async () => {
      await running.stop();
      // What carries packets and answers names outlives bramble, as it should.
      const left = await board.run(["pgrep", "--ns", String(board.pid), "--nslist", "net", "wireguard-go|unbound"]);
      for (const pid of left.trim().split("\n")) process.kill(Number(pid), "SIGKILL");
      engine.closeAllConnections();
      engine.close();
      await board.stop();
    }, endMsMax);
    running.address = address;
    return running;
  }

  /** As a DHCP client does it. */
  async moveTo(address: string): Promise<void> {
    await this.#board.run(["ip", "address", "flush", "dev", "eth0"]);
    await this.#board.run(["ip", "address", "add", `${address}/24`, "dev", "eth0"]);
    this.address = address;
  }

  start(): void {
    const child = this.#spawn("run");
    const log = createWriteStream(join(this.#board.directory, "log"), { flags: "a" });
    child.stdout?.pipe(log);
    child.stderr?.pipe(log);
    this.#process = child;
  }

  async stop(): Promise<void> {
    const child = this.#process;
    if (child === undefined || child.exitCode !== null) return;
    child.kill("SIGTERM");
    await once(child, "exit");
  }

  /** The command line on this board. Throws what it complained of. */
  async bramble(line: string): Promise<string> {
    const child = this.#spawn(...line.split(" "));
    let said = "";
    let complained = "";
    child.stdout?.on("data", (chunk) => {
      said += chunk;
    });
    child.stderr?.on("data", (chunk) => {
      complained += chunk;
    });
    const [code] = await once(child, "close");
    if (code !== 0) throw new Error(`bramble ${line}: ${complained}`);
    return said;
  }

  /** Founds a fleet and starts it. Its administrator's credentials are those that `get` uses. */
  async found(): Promise<void> {
    await this.bramble("init --name b1");
    const path = join(this.#board.directory, "data/admin.kubeconfig");
    const { certificatePem, keyPem } = readKubeconfig(await readFile(path, "utf8"), path);
    await writeFile(this.administrator, `${certificatePem}\n${keyPem}`);
    this.start();
    await eventually(() => this.get("/api/v1/nodes/b1"));
  }

  /** The file with the administrator's certificate and key. */
  get administrator(): string {
    return join(this.#board.directory, "administrator.pem");
  }

  /**
   * What the API answers on this board; throws if it refuses. Checks the certificate for the address that is asked, as
   * kubectl does. Looking so often with the command line would cost most of the machine's time.
   */
  async get(path: string, administrator = this.administrator) {
    const options = ["--fail", "--max-time", "5", "--cacert", join(this.#board.directory, "data/pki/ca.crt")];
    const url = `https://${this.address}:6443${path}`;
    return JSON.parse(await this.#board.run(["curl", "-sS", ...options, "--cert", administrator, url]));
  }

  /** The router through which it reaches other networks. */
  async setGateway(address: string): Promise<void> {
    await this.#board.run(["ip", "route", "add", "default", "via", address]);
  }

  /** Throws unless the answer comes within a second. */
  ping(address: string): Promise<string> {
    return this.#board.run(["busybox", "ping", "-c", "1", "-W", "1", address]);
  }

  #spawn(...args: string[]): ChildProcess {
    const { pid } = this.#board;
    const enter = [`--net=/proc/${pid}/ns/net`, `--mount=/proc/${pid}/ns/mnt`];
    return spawn("nsenter", [...enter, program, ...args], { env: this.#env });
  }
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

  it("boards behind different routers reach each other through a voter", { timeout: 600_000 }, async ({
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
    const gatewayOf = async (node: string) => {
      const { spec } = await b1.get(`/api/v1/nodes/${node}`);
      return spec.podCIDR.replace(/0\/\d+$/, "1");
    };
    await eventually(async () => b2?.ping(await gatewayOf("b3")));
    await b3?.ping(await gatewayOf("b2"));
    const { peers } = JSON.parse((await b2?.bramble("mesh status -o json")) ?? "");
    expect(peers).toMatchObject([{ node: "b1" }, { node: "b3", via: "b1" }]);
    expect(await b1.bramble("mesh rotate-key b2")).toContain("b2 has a new WireGuard key");
    await eventually(async () => b3?.ping(await gatewayOf("b2")));
  });

  it("three voters move one after the other, and each has an administrator", { timeout: 900_000 }, async ({
    onTestFinished,
  }) => {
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
        const { spec } = await b1.get(`/api/v1/nodes/b${n}`);
        gateways[n - 1] = spec.podCIDR.replace(/0\/\d+$/, "1");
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
