/** The real program on a board without an engine, for tests of the network between boards. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createWriteStream } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import { join } from "node:path";
import { readKubeconfig } from "#platform/host/clients/read-kubeconfig.ts";
import { eventually } from "#test/lab/wait-until.ts";
import { type BareBoard, startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { endMsMax, type TestLan } from "#test/support/platform/host/test-lan.ts";

/** The built program, as in the labs: from its sources it takes several times as long to start. */
const program = join(import.meta.dirname, "../../../scripts/bramble");

/** A container engine that has nothing to run. */
function idleEngine(): Server {
  return createServer(({ url = "" }, response) => {
    if (url.includes("/events")) response.writeHead(200).flushHeaders();
    else if (url.includes("/containers/json")) response.end("[]");
    else response.end(JSON.stringify({ Version: "20.10.0", Id: "sha256:0", Config: {}, DockerRootDir: "/" }));
  });
}

export class RunningBoard {
  readonly machine: BareBoard;
  readonly #env: NodeJS.ProcessEnv;
  #process: ChildProcess | undefined;
  address = "";

  private constructor(board: BareBoard) {
    this.machine = board;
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
    await this.machine.run(["ip", "address", "flush", "dev", "eth0"]);
    await this.machine.run(["ip", "address", "add", `${address}/24`, "dev", "eth0"]);
    this.address = address;
  }

  /** Adds an interface with a single address, as a VPN has. It leads nowhere. */
  async addVpn(link: string, address: string): Promise<void> {
    await this.machine.run(["ip", "link", "add", link, "type", "veth", "peer", "name", `${link}p`]);
    await this.machine.run(["ip", "address", "add", `${address}/32`, "dev", link]);
    for (const end of [link, `${link}p`]) await this.machine.run(["ip", "link", "set", end, "up"]);
  }

  async setCable(state: "up" | "down"): Promise<void> {
    await this.machine.run(["ip", "link", "set", "eth0", state]);
  }

  start(...options: string[]): void {
    const child = this.#spawn("run", ...options);
    const log = createWriteStream(join(this.machine.directory, "log"), { flags: "a" });
    child.stdout?.pipe(log);
    child.stderr?.pipe(log);
    this.#process = child;
  }

  /** With SIGKILL it ends as in a power cut. */
  async stop(signal: "SIGTERM" | "SIGKILL" = "SIGTERM"): Promise<void> {
    const child = this.#process;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    child.kill(signal);
    await once(child, "exit");
  }

  /** The log of all starts. */
  readLog(): Promise<string> {
    return readFile(join(this.machine.directory, "log"), "utf8");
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
  async found(...runOptions: string[]): Promise<void> {
    await this.bramble("init --name b1");
    const path = join(this.machine.directory, "data/admin.kubeconfig");
    const { certificatePem, keyPem } = readKubeconfig(await readFile(path, "utf8"), path);
    await writeFile(this.administrator, `${certificatePem}\n${keyPem}`);
    this.start(...runOptions);
    await eventually(() => this.get("/api/v1/nodes/b1"));
  }

  /** The file with the administrator's certificate and key. */
  get administrator(): string {
    return join(this.machine.directory, "administrator.pem");
  }

  /**
   * What the API answers on this board; throws if it refuses. Checks the certificate for the address that is asked, as
   * kubectl does. Looking so often with the command line would cost most of the machine's time.
   */
  async get(path: string, administrator = this.administrator) {
    const options = ["--fail", "--max-time", "5", "--cacert", join(this.machine.directory, "data/pki/ca.crt")];
    const url = `https://${this.address}:6443${path}`;
    return JSON.parse(await this.machine.run(["curl", "-sS", ...options, "--cert", administrator, url]));
  }

  /** The router through which it reaches other networks. */
  async setGateway(address: string): Promise<void> {
    await this.machine.run(["ip", "route", "add", "default", "via", address]);
  }

  /** Returns the address in the mesh of the board `node`. */
  async meshAddressOf(node: string): Promise<string> {
    const { spec } = await this.get(`/api/v1/nodes/${node}`);
    return spec.podCIDR.replace(/0\/\d+$/, "1");
  }

  /** Throws unless the answer comes within a second. */
  ping(address: string): Promise<string> {
    return this.machine.run(["busybox", "ping", "-c", "1", "-W", "1", address]);
  }

  #spawn(...args: string[]): ChildProcess {
    const { pid } = this.machine;
    const enter = [`--net=/proc/${pid}/ns/net`, `--mount=/proc/${pid}/ns/mnt`];
    return spawn("nsenter", [...enter, program, ...args], { env: this.#env });
  }
}
