import { mkdtemp, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { eventually } from "#test/support/lib/eventually.ts";
import { sendLocalCommand, serveLocalCommands } from "./local-commands.ts";

let directory: string;
let path: string;
let stopping: AbortController;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "bramble-local-"));
  path = join(directory, "run/commands.sock");
  stopping = new AbortController();
});
afterEach(async () => {
  stopping.abort();
  await rm(directory, { recursive: true });
});

const isServed = () =>
  stat(path).then(
    (found) => found.isSocket(),
    () => false,
  );

it("a command resolves when the running process has carried it out", async () => {
  const slow = Promise.withResolvers<void>();
  const commands = {
    slow: () => slow.promise,
    broken: () => Promise.reject(new Error("the engine does not answer")),
  };
  void serveLocalCommands(commands, stopping.signal, path);
  await eventually("it listens", isServed);
  expect((await stat(path)).mode & 0o022).toBe(0);

  let isDone = false;
  const sent = sendLocalCommand("slow", path).then((isServed) => {
    isDone = true;
    return isServed;
  });
  await expect(sendLocalCommand("broken", path)).rejects.toThrow("the engine does not answer");
  expect(isDone).toBe(false);
  slow.resolve();
  expect(await sent).toBe(true);
});

it("unknown commands are refused", async () => {
  void serveLocalCommands({}, stopping.signal, path);
  await eventually("it listens", isServed);
  await expect(sendLocalCommand("constructor", path)).rejects.toThrow("does not know this command");
  await expect(sendLocalCommand("x".repeat(10_000), path)).rejects.toThrow("does not know this command");
});

it("a board on which nothing runs says so, also after the process was killed", async () => {
  expect(await sendLocalCommand("slow", path)).toBe(false);
  void serveLocalCommands({}, stopping.signal, path);
  await eventually("it listens", isServed);
  stopping.abort();
  await eventually("the socket is gone", async () => !(await isServed()));
  await writeFile(path, "");
  expect(await sendLocalCommand("slow", path)).toBe(false);
});
