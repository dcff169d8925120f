/** The lab itself: boards without bramble, their power and their cables. */
import { existsSync, globSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { CommandError, runCommand } from "#platform/host/run-command.ts";
import { startOtherRun } from "#test/support/other-run.ts";
import { onOneCore } from "./board-likeness.ts";
import { inPart } from "./board-limits.ts";
import { keptDirectory } from "./kept-logs.ts";
import { type Lab, openLab, upLab } from "./lab.ts";
import { boardCgroup, boardPaths, cgroupOf, labDirectory, uplinkName } from "./lab-names.ts";
import type { LabRecord } from "./lab-record.ts";
import { labStatus } from "./lab-status.ts";
import { otherSystem, ownSystem } from "./lab-systems.ts";
import { removeAbandonedLabs, removeLab } from "./remove-lab.ts";

const name = "test-lab";
const other = "test-lab-two";
const slow = "test-lab-slow";
const plain = { bramble: false, voters: 1, say: () => {} };
let lab: Lab;

beforeAll(async () => {
  for (const each of [name, other, slow]) await removeLab(each);
  lab = await upLab({ ...plain, name, boards: 2, systems: [`b2=${otherSystem}`] });
});
afterAll(async () => {
  for (const each of [name, other, slow]) await removeLab(each);
});

/** Round trip from one board to another in milliseconds; undefined where no answer comes. */
async function ping(from: string, to: string, on = lab): Promise<number | undefined> {
  const address = on.record.boards.find((board) => board.name === to)?.address ?? "";
  try {
    const said = await on.on(from)(["busybox", "ping", "-c", "1", "-W", "1", address]);
    return Number(/time=([\d.]+)/.exec(said)?.[1]);
  } catch (error) {
    if (error instanceof CommandError) return undefined;
    throw error;
  }
}

describe("a lab", () => {
  it("loses all of a board's processes with its power, and nothing of its disk", async () => {
    await lab.docker("b1", "run", "--detach", "--name", "server", "--network", "host", "bramble/hello:1");
    await lab.kill("b1");
    await expect(lab.docker("b1", "ps")).rejects.toThrow(CommandError);
    await expect(lab.kill("b1")).rejects.toThrow("has no power");
    expect(await ping("b2", "b1")).toBeUndefined();
    await lab.start("b1");
    expect(
      await lab.docker("b1", "ps", "--all", "--filter", "name=server", "--format", "{{.Names}} {{.Status}}"),
    ).toMatch(/^server Exited \(255\)/);
    expect(await ping("b2", "b1")).toBeDefined();
  });

  it("has `bramble` on every board, as the guides type it", async () => {
    const program = join(import.meta.dirname, "../../scripts/lab");
    const words = ["--name", name, "exec", "b2", "--", "bramble", "version"];
    expect(await runCommand([program, ...words])).toMatch(/^bramble \d/);
  });

  it("gives a typed command no right to set the machine's clock", async () => {
    const program = join(import.meta.dirname, "../../scripts/lab");
    const rights = await runCommand([program, "--name", name, "exec", "b1", "--", "setpriv", "--dump", "--dump"]);
    expect(rights).toContain("net_admin");
    expect(rights).not.toContain("sys_time");
  });

  it("gives a typed command no kubeconfig of the developer", async () => {
    const program = join(import.meta.dirname, "../../scripts/lab");
    const developer = ["KUBECONFIG=/farm.yaml", "BRAMBLE_KUBECONFIG=/farm.yaml", "OTHER=kept"];
    const variables = await runCommand(["env", ...developer, program, "--name", name, "exec", "b1", "--", "env"]);
    expect(variables).toContain("OTHER=kept");
    expect(variables).not.toContain("farm.yaml");
  });

  it("gives each board the programs of its system", async () => {
    const [nft, engine] = otherSystem === "debian-12" ? ["v1.0.6", "20.10."] : ["v1.1.3", "26.1."];
    expect(await lab.on("b2")(["nft", "--version"])).toContain(nft);
    expect(await lab.on("b1")(["nft", "--version"])).not.toContain(nft);
    expect(await lab.docker("b2", "version", "--format", "{{.Server.Version}}")).toContain(engine);
    expect(await labStatus(lab.record)).toMatch(new RegExp(`^b1 .* ${ownSystem} .*\nb2 .* ${otherSystem} `, "m"));
  });

  it("keeps an unplugged board unplugged through a power cut", async () => {
    await lab.unplug("b1");
    expect(await ping("b2", "b1")).toBeUndefined();
    await lab.kill("b1");
    await lab.start("b1");
    expect(await ping("b2", "b1")).toBeUndefined();
    await lab.plug("b1");
    expect(await ping("b2", "b1")).toBeDefined();
  });

  it("makes a link slow, lossy and plain again", async () => {
    await lab.shape("b1", { delayMs: 40, jitterMs: 0, lossPercent: 0 });
    await ping("b2", "b1");
    expect(await ping("b2", "b1")).toBeGreaterThan(79);
    await lab.shape("b1", { delayMs: 0, jitterMs: 0, lossPercent: 100 });
    expect(await ping("b2", "b1")).toBeUndefined();
    await lab.shape("b1", "off");
    await expect.poll(() => ping("b2", "b1")).toBeLessThan(40);
  });

  it("parts and heals, also around a shaped link", async () => {
    await lab.shape("b2", { delayMs: 1, jitterMs: 0, lossPercent: 0 });
    await lab.partition(["b1"], ["b2"]);
    expect(await ping("b1", "b2")).toBeUndefined();
    await lab.heal();
    expect(await ping("b1", "b2")).toBeDefined();
    await lab.shape("b2", "off");
  });

  it("does not meet another lab, and leaves nothing of itself behind", async () => {
    const second = await upLab({ ...plain, name: other, boards: 1 });
    expect(second.record.subnet).not.toBe(lab.record.subnet);
    await expect(upLab({ ...plain, name: other, boards: 1 })).rejects.toThrow("is up or was left half made");
    await second.down();
    expect(() => openLab(other)).toThrow("There is no lab");
    expect(await ping("b1", "b2")).toBeDefined();

    await lab.docker("b1", "run", "--detach", "--network", "none", "bramble/hello:1");
    expect(traces(lab.record)).not.toEqual([]);
    await lab.down();
    expect(traces(lab.record)).toEqual([]);
  });
});

describe("the lab of another process", () => {
  const request = { ...plain, name: other, boards: 1, empty: true };
  /** That process stops halfway, when its boards have power. */
  const startHalfMade = (more: object = {}) =>
    startOtherRun(`
      import { upLab } from "./test/lab/lab.ts";
      const say = (line) => {
        console.log(line);
        throw "halfway";
      };
      await upLab({ ...${JSON.stringify({ ...request, ...more })}, say }).catch((error) => {
        if (error !== "halfway") throw error;
      });`);

  /** Waits for the logs that the failed start has kept, which must not displace those of real failures. */
  async function takeKeptLogs(): Promise<void> {
    const kept = () => globSync(`${keptDirectory}/*-${other}`);
    await expect.poll(() => kept().some((lab) => existsSync(join(lab, "b1/init.log")))).toBe(true);
    for (const lab of kept()) rmSync(lab, { recursive: true, maxRetries: 3 });
  }

  it("stays while that process lives, keeps its logs, and then makes room for the next", async () => {
    const run = await startHalfMade();
    await takeKeptLogs();
    await openLab(other).on("b1")(["touch", "/run/earlier"]);
    await expect(upLab(request)).rejects.toThrow("is up or was left half made");
    await expect(removeLab(other)).rejects.toThrow("is in use by process");
    await run.cutOff();
    const next = await upLab(request);
    expect(await next.on("b1")(["ls", "/run"])).not.toContain("earlier");
    await next.down();
  });

  it("stays if it is a person's", async () => {
    const run = await startHalfMade({ outlivesProcess: true });
    await takeKeptLogs();
    await run.cutOff();
    await removeAbandonedLabs();
    const kept = openLab(other);
    expect(await kept.on("b1")(["ip", "link"])).not.toContain("docker0");
    await expect(kept.clock("b1", "-1h")).rejects.toThrow("without --empty");
    await kept.down();
  });
});

describe("a board like a Pi Zero 2 W", () => {
  let pi: Lab;
  const { bramble: data, logs } = boardPaths(slow, "b1");
  const shell = (script: string) => pi.on("b1")(["sh", "-c", script]);
  beforeAll(async () => {
    pi = await upLab({ ...plain, name: slow, boards: 1, like: "pi-zero-2-w" });
  });

  /** Returns once a write waits for the stalled card. */
  async function writeDuringStall(): Promise<void> {
    const log = () => readFileSync(join(logs, "likeness.log"), "utf8");
    const before = log();
    pi.stall("b1");
    await expect.poll(log).not.toBe(before);
    await shell(`dd if=/dev/zero of=${data}/stalled bs=4k count=1 conv=fsync >/dev/null 2>&1 &`);
    await expect.poll(() => shell("cat /proc/$(pidof dd)/stat")).toContain("(dd) D");
  }

  it("has its model's memory, and no more", async () => {
    expect(await shell("cat /proc/meminfo")).toMatch(/^MemTotal: +426068 kB$/m);
    const group = await shell("grep -E '^0::|:memory:' /proc/self/cgroup");
    expect(group).toContain(`${cgroupOf(slow)}/b1`);
    const limits = ["memory/%/memory.limit_in_bytes", "%/memory.max"];
    const paths = limits.map((limit) => join("/sys/fs/cgroup", limit.replace("%", `${cgroupOf(slow)}/b1`)));
    expect(paths.filter(existsSync).map((path) => Number(readFileSync(path, "utf8")))).toEqual([426_068 * 1_024]);
  });

  it("gives a command a tenth of a core", async () => {
    const busy = [
      "import time",
      "begun, used = time.monotonic(), time.process_time()",
      "while time.process_time() - used < 0.1: pass",
      "print(time.monotonic() - begun)",
    ].join("\n");
    expect(Number(await pi.on("b1")(["/usr/bin/python3", "-c", busy]))).toBeGreaterThan(0.4);
  });

  it("keeps only the main thread of Node on one core, not its other threads or its children", async () => {
    const script = [
      'const { readdirSync, readFileSync } = require("node:fs");',
      'const child = require("node:child_process").execSync("cat /proc/self/cgroup");',
      'const threads = readdirSync("/proc/self/task").map((id) => [Number(id), readFileSync("/proc/self/task/" + id + "/cgroup")]);',
      'const limited = threads.filter(([, groups]) => groups.includes("/bramble/main")).map(([id]) => id === process.pid);',
      'console.log(JSON.stringify({ limited, hasOthers: threads.length > 1, child: child.includes("/bramble/main") }));',
    ].join("\n");
    const limits = [...inPart(boardCgroup(slow, "b1"), "bramble"), ...(await onOneCore(slow, "b1"))];
    const printed = await pi.on("b1")(["env", ...limits, process.execPath, "-e", script]);
    expect(JSON.parse(printed)).toEqual({ limited: [true], hasOthers: true, child: false });
  });

  it("writes again after a stall", async () => {
    await writeDuringStall();
    await shell("while pidof dd; do sleep 0.2; done");
  });

  it("loses its power during a stall, and keeps its data and its limits", async () => {
    await shell(`echo kept >${data}/note`);
    await writeDuringStall();
    await pi.kill("b1");
    expect(() => pi.stall("b1")).toThrow("it needs power");
    await pi.start("b1");
    expect(await shell(`cat ${data}/note /proc/meminfo`)).toMatch(/^kept\nMemTotal: +426068 kB/);
  });

  it("leaves nothing behind, also during a stall", async () => {
    await writeDuringStall();
    await pi.down();
    expect(traces(pi.record)).toEqual([]);
    await expect.poll(() => runCommand(["losetup", "--list"])).not.toContain(labDirectory(slow));
  });
});

/** Interfaces, mounts, namespaces, cgroups and processes of a lab on this machine: names that hold its own. */
function traces({ name: of, subnet }: LabRecord): string[] {
  const mine = [labDirectory(of), `lab-${of}-`, `bramble-lab/${of}`];
  const isMine = (text: string) => mine.some((part) => text.includes(part));
  const processes = readdirSync("/proc").filter((pid) => {
    try {
      return isMine(readFileSync(`/proc/${pid}/cmdline`, "utf8"));
    } catch {
      return false;
    }
  });
  const hierarchies = readdirSync("/sys/fs/cgroup").map((hierarchy) => `/sys/fs/cgroup/${hierarchy}`);
  return [
    ...readdirSync("/sys/class/net").filter((link) => link === uplinkName(subnet)),
    ...readFileSync("/proc/mounts", "utf8").split("\n").filter(isMine),
    ...["/sys/fs/cgroup", ...hierarchies].map((root) => join(root, cgroupOf(of))).filter(existsSync),
    ...processes,
    ...[labDirectory(of)].filter(existsSync),
  ];
}
