import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline/promises";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type BareBoard, cable, startBareBoard } from "#test/support/platform/host/bare-board.ts";

const listener = `require("node:net").createServer((socket) => socket.resume()).listen(7000, () => console.log("ready"));`;

/** Says one thing, and prints again and again how often the kernel has repeated it. */
const speaker = `
import { connect } from "node:net";
import { countRetransmissions } from ${JSON.stringify(join(import.meta.dirname, "resent-packets.ts"))};
const socket = connect(7000, "10.1.0.2", () => console.log("connected"));
process.stdin.once("data", () => {
  socket.write("anybody there?");
  setInterval(async () => console.log((await countRetransmissions(["b"], () => socket)).get("b")), 50);
});`;

let boards: readonly BareBoard[] = [];
const started: ChildProcess[] = [];

function startOn(board: BareBoard, ...args: readonly string[]) {
  const child = spawn("nsenter", [`--net=/proc/${board.pid}/ns/net`, process.execPath, ...args], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  started.push(child);
  return child;
}

describe("what the kernel says again to another machine", () => {
  let there: ReturnType<typeof startOn>;
  let here: ReturnType<typeof startOn>;
  beforeEach(async () => {
    const a = await startBareBoard();
    const b = await startBareBoard();
    boards = [a, b];
    await cable(a, "10.1.0.1/24", b, "10.1.0.2/24");
    there = startOn(b, "-e", listener);
    await once(there.stdout, "data");
    here = startOn(a, "--input-type=module", "-e", speaker);
    await once(here.stdout, "data");
  });
  afterEach(async () => {
    for (const child of started.splice(0)) child.kill("SIGKILL");
    for (const board of boards) await board.stop();
  });

  const countsUntil = async (isEnough: (counts: readonly number[]) => boolean) => {
    const counts: number[] = [];
    here.stdin.write("\n");
    for await (const line of createInterface(here.stdout)) {
      counts.push(Number(line));
      if (isEnough(counts)) break;
    }
    return counts;
  };

  it("is counted while its cable is cut", async () => {
    await boards[1]?.run(["ip", "link", "set", "eth0", "down"]);
    const counts = await countsUntil((seen) => (seen.at(-1) ?? 0) >= 3);
    expect(counts.at(-1)).toBeGreaterThanOrEqual(3);
  });

  it("is nothing while its process stands still", async () => {
    there.kill("SIGSTOP");
    const counts = await countsUntil((seen) => seen.length === 60);
    expect(new Set(counts)).toEqual(new Set([0]));
  });
});
