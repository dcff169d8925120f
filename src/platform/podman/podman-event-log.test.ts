import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assert, expect, it, onTestFinished } from "vitest";
import { RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import { PodmanEventLog } from "./podman-event-log.ts";

const Attributes = { note: "x".repeat(5_000) };
const ends = (...ids: string[]) =>
  ids.map((ID) => `${JSON.stringify({ ID, Status: "died", Type: "container", Attributes })}\n`).join("");

function followLog(text: string) {
  const directory = mkdtempSync(join(tmpdir(), "bramble-events-"));
  const path = join(directory, "events.log");
  writeFileSync(path, text);
  const log = PodmanEventLog.open(path);
  assert(log !== undefined);
  const abort = new AbortController();
  onTestFinished(() => {
    abort.abort();
    log[Symbol.dispose]();
    rmSync(directory, { recursive: true });
  });
  const heard: string[] = [];
  const ended = log.follow(({ id }) => heard.push(id), abort.signal).catch((thrown: unknown) => thrown);
  const replace = (next: string) => {
    writeFileSync(`${path}.new`, next);
    renameSync(`${path}.new`, path);
  };
  return { path, heard, ended, replace };
}

it("reports each event once while Podman drops the older half of its log", async () => {
  const { path, heard, replace } = followLog(ends("a", "b", "c"));
  appendFileSync(path, ends("d"));
  replace(ends("c", "d", "e"));
  await expect.poll(() => heard).toEqual(["d", "e"]);
  appendFileSync(path, ends("f"));
  await expect.poll(() => heard).toEqual(["d", "e", "f"]);
  replace(ends("e", "f", "g"));
  await expect.poll(() => heard).toEqual(["d", "e", "f", "g"]);
});

it("ends if events may be missing between the old log and the new one", async () => {
  const { ended, replace } = followLog(ends("a", "b"));
  replace(ends("d", "e"));
  expect(await ended).toBeInstanceOf(RuntimeUnavailableError);
});

it("ends if the log is removed", async () => {
  const { ended, path } = followLog(ends("a"));
  rmSync(path);
  expect(await ended).toBeInstanceOf(RuntimeUnavailableError);
});
