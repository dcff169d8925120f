import { describe, expect, it } from "vitest";
import type { RuntimeContainerSpec } from "#agent/ports/runtime.ts";
import { kernelDate } from "#lib/dates.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { parsePodmanContainer, toSpecGenerator } from "./podman-container.ts";

const at = (second: number) => `2026-01-01T00:00:0${second}Z`;
const never = "0001-01-01T00:00:00Z";
const bootMs = kernelDate(Date.parse(at(9)));

function parsed(state: object, startError = "") {
  const State = { Running: false, Pid: 0, ExitCode: 0, StartedAt: at(2), FinishedAt: never, ...state };
  const answer = { Id: "s", Created: at(1), Image: "i", State, LogPath: "/s/ctr.log", Config: { Hostname: "web-0" } };
  return parsePodmanContainer(answer, () => startError, bootMs);
}

describe("Podman's container", () => {
  it.each(["created", "exited"])("that is shown as %s after a power cut has failed", (Status) => {
    expect(parsed({ Status })).toMatchObject({ state: "exited", exitCode: 255, finishedAtMs: bootMs });
  });

  it("that had ended just before a power cut keeps its exit code", () => {
    expect(parsed({ Status: "created", FinishedAt: at(3), ExitCode: 3 })).toMatchObject({
      state: "exited",
      exitCode: 3,
    });
  });

  it("runs while it is being stopped", () => {
    expect(parsed({ Status: "stopping", Pid: 7 })).toMatchObject({ state: "running", logFile: "/s/ctr.log" });
  });

  it.each([
    ["crun: executable file `/nope` not found in $PATH", "exited", 127],
    ["crun: open executable: Permission denied", "exited", 126],
    ["crun: the path `/etc/hosts` exists but it is not executable: OCI permission denied", "exited", 126],
    ["crun: mount `/gone`: No such file or directory", "created", 0],
  ])("that failed to start with '%s' is %s", (error, state, exitCode) => {
    expect(parsed({ Status: "initialized", StartedAt: never }, error)).toMatchObject({ state, exitCode, error });
  });
});

describe("a new container", () => {
  const joined = new Map([["s", parsed({ Status: "running", Running: true, Pid: 7 })]]);
  const context = { image: "i", joined, boardHostname: "b", seccompFile: undefined, processLimits: [] };
  const made = (changes: Partial<RuntimeContainerSpec>) =>
    toSpecGenerator(
      { ...plainContainer, name: "c", image: "i", ...changes },
      { ...context, isProtective: true, hasIpv6: true },
    );
  const mount = { source: "/data", target: "/dev/shm/", readOnly: true };
  const inSandbox = { network: { sandbox: "s" }, ipc: { sandbox: "s" } };

  it("has its sandbox's name and shared memory, unless a volume is there", () => {
    expect(made(inSandbox)).toMatchObject({ hostname: "web-0", mounts: [{ source: "/s/shm" }] });
    expect(made({ ...inSandbox, mounts: [mount] })).toMatchObject({ mounts: [{ source: "/data" }] });
  });

  it("can write to the board's shared memory although its root is read-only", () => {
    const security = { ...plainContainer.security, readOnlyRootFilesystem: true };
    expect(made({ ipc: "host", security })).toMatchObject({ mounts: [{ source: "/dev/shm" }] });
  });

  it("keeps values, signals and capabilities as Docker does", () => {
    const security = { ...plainContainer.security, capabilitiesAdd: ["CAP_KILL"], capabilitiesDrop: ["kill", "ALL"] };
    expect(made({ env: ["A=b=c\nd", "EMPTY="], stopSignal: "SIGRTMAX-2", security })).toMatchObject({
      env: { A: "b=c\nd", EMPTY: "" },
      stop_signal: 62,
      cap_add: ["KILL"],
      cap_drop: ["ALL"],
    });
  });

  it("is refused with a remedy where Podman cannot make it", () => {
    expect(() => made({ mounts: [{ ...mount, readOnlyBelow: "always" }] })).toThrow(
      /set recursiveReadOnly to IfPossible/,
    );
    expect(() => made({ devices: [{ ...mount, target: "/dev/usb-0:0" }] })).toThrow(/choose a path without/);
  });
});
