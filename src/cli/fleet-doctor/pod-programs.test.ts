/** The pods' programs with this machine's Perl, against servers on loopback. The lab runs them in pods. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { clientProgram, readResults, volumeProgram } from "./pod-programs.ts";

const perl = (program: string, ...args: string[]) =>
  promisify(execFile)("/usr/bin/perl", ["-e", program, "--", ...args]);

async function directory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "doctor-"));
  onTestFinished(() => rm(path, { recursive: true }));
  return path;
}

async function serve(answer: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => answer(socket.on("error", () => {}))).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return `127.0.0.1 ${(server.address() as AddressInfo).port}`;
}

it("the client tells answers from wrong answers and from silence", async () => {
  const greeter = await serve((socket) => socket.end("b1\n"));
  const attempts = [
    `greet ${greeter} b1`,
    `greet ${greeter} b2`,
    `greet ${await serve((socket) => socket.resume())} b1`,
    `transfer ${await serve((socket) => socket.pipe(socket))}`,
    `transfer ${await serve((socket) => socket.once("data", (data: Buffer) => socket.write(data.subarray(0, 1_000))))}`,
  ];
  const file = join(await directory(), "results");
  await perl(clientProgram, file, "1", ...attempts);
  const text = await readFile(file, "utf8");
  expect(readResults(text, 5)).toEqual([undefined, "wrong answer", "timeout", undefined, "timeout"]);
  expect(readResults(text, 6)).toBeUndefined();
});

it("the volume's program says why it cannot write", async () => {
  const path = await directory();
  await perl(volumeProgram, path);
  await expect(perl(volumeProgram, join(path, "proof"))).rejects.toMatchObject({
    stderr: expect.stringContaining("writing to the volume failed: Not a directory"),
  });
});
