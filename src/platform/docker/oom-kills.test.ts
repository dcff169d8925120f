import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { killsKeptMax, OomKills } from "./oom-kills.ts";

const greedy = "a1".repeat(32);
const other = "b2".repeat(32);

describe("a container that its engine does not show as out of memory", () => {
  let kernelLog: string;
  let kills: OomKills;
  beforeEach(() => {
    const directory = mkdtempSync(join(tmpdir(), "bramble-kmsg-"));
    kernelLog = join(directory, "kmsg");
    kills = new OomKills(kernelLog);
    return () => rmSync(directory, { recursive: true });
  });

  const logKill = (group: string) =>
    appendFileSync(
      kernelLog,
      `6,812,282471,-;oom-kill:constraint=CONSTRAINT_NONE,nodemask=(null),cpuset=${other},mems_allowed=0,global_oom,task_memcg=${group},task=dd,pid=2465,uid=0\n`,
    );
  const isMarked = (id: string, exitCode = 137) =>
    kills.withOomFlag({ id, state: "exited", exitCode, outOfMemory: false }).outOfMemory;

  it.each([
    ["Docker", `/docker/${greedy}`],
    ["Docker and systemd", `/system.slice/docker-${greedy}.scope`],
    ["Podman", `/libpod_parent/libpod-${greedy}`],
    ["Podman and systemd", `/machine.slice/libpod-${greedy}.scope/container`],
  ])("is marked if the kernel has logged its kill, unlike the one that asked for the memory: %s", (_, group) => {
    logKill(group);
    expect([isMarked(other), isMarked(greedy)]).toEqual([false, true]);
  });

  it("is marked for a kill after the log's first reading", () => {
    logKill("/system.slice/cron.service");
    expect(isMarked(greedy)).toBe(false);
    logKill(`/docker/${greedy}`);
    expect(isMarked(greedy)).toBe(true);
  });

  it("is not marked if it has outlived the kill of one of its processes", () => {
    logKill(`/docker/${greedy}`);
    expect([isMarked(other), isMarked(greedy, 0)]).toEqual([false, false]);
  });

  it("is marked only if it was noted, where the log cannot be read", () => {
    kills.recordKill(greedy);
    expect([isMarked(other), isMarked(greedy)]).toEqual([false, true]);
  });

  it("is forgotten after many other kills, unless it is still asked for", () => {
    kills.recordKill(greedy);
    kills.recordKill(other);
    for (let count = 0; count < killsKeptMax; count += 1) {
      kills.recordKill(`crashing-${count}`);
      isMarked(greedy);
    }
    expect([isMarked(other), isMarked(greedy)]).toEqual([false, true]);
  });
});
